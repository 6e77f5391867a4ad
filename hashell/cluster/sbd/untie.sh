# shellcheck shell=sh
# Stops an sbd that hashell has set up, and removes the drop-ins and the copy of its unit. systemd allows that stop only
# while the drop-ins are there.
: "${requirement?}" "${adaptation?}" "${this_boot?}" "${outdated?}" "${sbd_unit?}" "${copy?}" "${copy_mark?}"

if [ -e "$requirement" ]; then
    systemctl stop "$sbd_unit" || exit
    ! grep -qsxF "$copy_mark" "$copy" || rm "$copy" || exit
    rm -f "$outdated" "$requirement" "$adaptation" "$this_boot" && systemctl daemon-reload || exit
fi
