# shellcheck shell=sh
# Tells which daemons a machine has: their files, their stores, and the ports that are taken.
: "${folder?}" "${states?}" "${bytes_max?}"

say name "$(uname -n)"
for file in "$folder"/*.toml; do
    [ ! -e "$file" ] || head -c "$bytes_max" "$file" | say_input file "${file##*/}"
done
for state in "$states"/*; do
    [ ! -e "$state/hashelld.sqlite" ] || say store "${state##*/}"
done
ss -Hlntu 2>/dev/null | while read -r _ _ _ _ place _; do say port "${place##*:}"; done
