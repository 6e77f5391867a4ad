# shellcheck shell=sh
# Writes the mark of a restore; removes it if `text` is empty.
: "${path?}" "${text?}"

if [ -n "$text" ]; then
    printf '%s\n' "$text" | put -n -m 600 -- "$path"
else
    rm -f "$path" && sync "${path%/*}/"
fi
