# shellcheck shell=sh
# Tells which daemons a machine has: their files, their stores, and the ports that are taken.
: "${folder?}" "${states?}" "${bytes_max?}" "${asks_program?}"

say name "$(uname -n)"
for file in "$folder"/*.toml; do
    [ ! -e "$file" ] || head -c "$bytes_max" "$file" | say_input file "${file##*/}"
done
for state in "$states"/*; do
    [ ! -e "$state/hashelld.sqlite" ] || say store "${state##*/}"
done
ss -Hlntu 2>/dev/null | while read -r _ _ _ _ place _; do say port "${place##*:}"; done
if [ -n "$asks_program" ] && command -v hashelld >/dev/null && ! hashelld unit --template >/dev/null 2>&1; then
    say older
fi
