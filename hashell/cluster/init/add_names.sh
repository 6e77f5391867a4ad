# shellcheck shell=sh
# Adds the names of nodes to /etc/hosts.
: "${file?}" "${lines?}"

eval "set -- $lines"
append_lines "$file" "$@"
