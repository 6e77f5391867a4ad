# shellcheck shell=sh
# Writes the file of a secret, which only its owner can read.
: "${path?}" "${value?}"

(umask 077 && mkdir -p -- "${path%/*}") || exit
printf '%s\n' "$value" | put -m 600 "$path"
