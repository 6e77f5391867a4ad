# shellcheck shell=sh
# Writes the file of a secret, which only its owner can read. Without `replaces`, one that is there stays.
: "${path?}" "${value?}" "${replaces?}"

(umask 022 && mkdir -p -- "${path%/*/*}/" && umask 077 && mkdir -p -- "${path%/*}") || exit
if [ -n "$replaces" ] || [ ! -e "$path" ]; then
    printf '%s\n' "$value" | put -m 600 "$path" || exit
fi
