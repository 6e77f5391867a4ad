# shellcheck shell=sh
# Stops an sbd that hashell has set up, and removes the drop-ins. systemd allows that stop only while they are there.
: "${requirement?}" "${adaptation?}" "${this_boot?}" "${outdated?}" "${sbd_unit?}"

if [ -e "$requirement" ]; then
    systemctl stop "$sbd_unit" || exit
    rm -f "$outdated" "$requirement" "$adaptation" "$this_boot" && systemctl daemon-reload || exit
fi
