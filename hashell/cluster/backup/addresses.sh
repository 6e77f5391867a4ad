# shellcheck shell=sh
# Tells the addresses of a machine.

found=$(ip -o address show) || exit
printf '%s\n' "$found" | while read -r _ _ _ address _; do say address "${address%/*}"; done
