# shellcheck shell=sh
# Stops and disables a daemon, if its service exists. Ends the script if that fails.
: "${unit?}"

if systemctl cat "$unit" >/dev/null 2>&1; then systemctl disable --now "$unit" || exit; fi
