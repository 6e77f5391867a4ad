# shellcheck shell=sh
# Starts Heartbeat or keepalived again, and at every boot if it did so before.
: "${program?}" "${was_enabled?}" "${was_running?}"

[ -z "$was_enabled" ] || systemctl enable --quiet "$program" || exit
# A stop that an interrupted command has begun must end first. systemctl waits for that.
if [ -n "$was_running" ] && { [ "$(systemctl is-active "$program")" = deactivating ] || ! pidof "$program" >/dev/null; }; then
    systemctl start "$program"
fi
