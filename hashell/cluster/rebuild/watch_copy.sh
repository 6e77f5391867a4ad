# shellcheck shell=sh
# Waits a moment for the end of the copy, and tells how far it is. It only reads.
: "${log?}" "${ready?}"

[ -f "$log" ] || fail "the node has rebooted"
if ! flock -w 3 "$log" true; then say running; elif [ -d "$ready" ]; then say ready; fi
tail -n 6 "$log" | say_input log
