# shellcheck shell=sh
# Writes the files of a backup, and keeps in `aside` what they replace. `private` is a folder for root alone.
: "${state?}" "${aside?}" "${private?}" "${record?}" "${files?}"
set -eu
umask 077

# make_folder MODE PATH: those above it are for all users.
make_folder() {
    [ -d "$2" ] || { (umask 022 && mkdir -p "$(dirname "$2")") && mkdir -m "$1" "$2"; }
}

# write PATH MODE USER GROUP SIZE CONTENT
write() {
    # A link may lead to the file of another program, such as a certificate that was renewed since the backup.
    if [ -L "$1" ]; then
        mkdir -p "$aside/files${1%/*}"
        mv -fT "$1" "$aside/files$1"
        sync -f "$aside"
        say kept "$1"
    fi
    user=$(id -u -- "$3" 2>/dev/null) || user=$(id -u)
    group=$(getent group -- "$4" | cut -d: -f3)
    decoded "$6" | put -m "$2" -o "$user" -g "${group:-$(id -g)}" -s "$5" -k "$aside/files$1" -- "$1" || exit
}

make_folder 0711 "$state"
[ -z "$private" ] || make_folder 0700 "$private"
# The next cluster reconfigure would go on with the old files.
if [ -e "$record" ]; then
    mkdir -p "$aside"
    mv -t "$aside" "$record"
    say kept "$record"
fi
eval "set -- $files"
for file; do eval "write $file"; done
