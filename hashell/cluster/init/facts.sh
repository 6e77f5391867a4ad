# shellcheck shell=sh
# Tells what a new cluster needs to know of a machine.
: "${names?}" "${port?}" "${config?}" "${unit?}" "${key?}" "${state?}" "${bytes_min?}"

say time "$(date +%s.%N)"
say user "$(id -u)"
say version "$(hashell --version 2>/dev/null)"
say systemd "$(command -v systemctl)"
say service "$(systemctl is-active "$unit" 2>/dev/null)"
say enabled "$(systemctl is-enabled "$unit" 2>/dev/null)"
if is_busy "$state"; then say busy; fi
say host "$(uname -n)"
for folder in "${key%/*}" "$state"; do
    place=$folder
    while [ ! -d "${place:-/}" ]; do place=${place%/*}; done
    # Root may also use the blocks that are kept from other users.
    if [ ! -w "${place:-/}" ] || stat -f -c '%b %f %S' "${place:-/}" |
        { read -r all free size && [ "$all" -gt 0 ] && [ $((free * size)) -lt "$bytes_min" ]; }; then
        say unwritable "$folder"
    fi
done
say listener "$(ss -Hlntup "sport = :$port" 2>/dev/null | head -n 1)"
for rival in pacemaker pacemaker_remote heartbeat; do
    if systemctl is-active --quiet "$rival" 2>/dev/null; then say rival "$rival"; fi
done
eval "set -- $names"
for name; do
    getent hosts "$name" >/dev/null || say unknown "$name"
done
[ ! -e "$state/hashelld.sqlite" ] || say store
grep -sv '^[[:space:]]*#' "$key" | tr -d '\r' | while read -r line; do
    [ -z "$line" ] || say key "$(printf %s "$line" | sha256sum)"
done
if [ -f "$config" ] && [ -r "$config" ]; then say_input config <"$config"; fi
