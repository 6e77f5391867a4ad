# shellcheck shell=sh
# Writes the mark of a restore.
: "${path?}" "${text?}"

printf '%s\n' "$text" | put -n -m 600 -- "$path"
