# shellcheck shell=sh
# Starts a daemon; anew, if it runs. If that fails, it prints what the daemon has said last.
: "${unit?}"

if ! systemctl restart "$unit"; then
    journalctl -u "$unit" -o cat -n 20 | grep ^hashelld: | tail -n 1
    exit 1
fi
