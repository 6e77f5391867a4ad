# shellcheck shell=sh
# Reboots the machine. $caller is the process id of the shell, if that runs here.
: "${service?}" "${caller?}"

if [ -n "$caller" ]; then
    # The shell gets time to end, and whoever has called it gets time to read its answer. A prompt does not end.
    looks=60
    while [ $looks -gt 0 ] && born "$caller" >/dev/null; do
        sleep 0.5
        looks=$((looks - 1))
    done
    sleep 2
fi

# The node leaves the cluster first, so that the order in which the system stops its services does not matter.
as_root systemctl stop "$service"
as_root systemctl reboot || as_root reboot || {
    code=$?
    # A higher code tells of a signal: the machine is going down.
    if [ $code -le 128 ]; then
        remove_after_boot_unit
        as_root systemctl start "$service"
    fi
    exit $code
}
