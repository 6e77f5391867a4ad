# shellcheck shell=sh
# Lets ssh know the key of an address under the name of its node, too.
: "${name?}" "${address?}"

known=$HOME/.ssh/known_hosts
ssh-keygen -F "$name" -f "$known" >/dev/null && exit
set --
while read -r host kind key _; do
    case $host in '' | '#'* | '@'*) ;; *) set -- "$@" "$name $kind $key" ;; esac
done <<END
$(ssh-keygen -F "$address" -f "$known")
END
append_lines "$known" "$@"
