# shellcheck shell=sh
# Tells whether a daemon runs, and what state directories hold. The first is that of the new cluster. It only reads.
: "${states?}" "${mark_name?}"
set -eu

command -v flock >/dev/null || fail 'the program flock is missing (package util-linux)'
eval "set -- $states"
for state; do
    if is_busy "$state"; then say daemon; fi
    if [ -e "$state/hashelld.sqlite" ]; then say store; fi
done
[ ! -f "$1/$mark_name" ] || say mark "$(head -c 100 "$1/$mark_name")"
for rival in pacemaker corosync; do
    if systemctl is-active --quiet "$rival"; then say rival "$rival"; fi
done
