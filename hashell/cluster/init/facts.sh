# shellcheck shell=sh
# Tells what a new cluster needs to know of a machine.
: "${names?}" "${port?}" "${config?}" "${unit?}" "${key?}" "${state?}"

say time "$(date +%s.%N)"
say user "$(id -u)"
say version "$(hashell --version 2>/dev/null)"
say systemd "$(command -v systemctl)"
say service "$(systemctl is-active "$unit" 2>/dev/null)"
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
