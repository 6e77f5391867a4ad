# shellcheck shell=sh
# Gives the file of a daemon that is stopped a name under which no daemon reads it.
: "${file?}" "${aside?}"

mv -- "$file" "$file.$aside"
