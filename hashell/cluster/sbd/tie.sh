# shellcheck shell=sh
# Frees sbd from corosync, puts the drop-ins into effect, and turns sbd's delay off until the next boot. With `renews`,
# it stops an outdated sbd.
: "${this_boot?}" "${renews?}" "${outdated?}" "${sbd_unit?}" "${copy?}" "${copy_mark?}"

# A drop-in cannot take PartOf away, but a copy of the unit can. A unit that the administrator has put there stays.
if [ ! -e "$copy" ] || grep -qsxF "$copy_mark" "$copy"; then
    for folder in /usr/local/lib /usr/lib /lib; do
        [ -f "$folder/systemd/system/$sbd_unit" ] || continue
        sbd_lines=$(sed '/^[[:space:]]*PartOf[[:space:]]*=/d' "$folder/systemd/system/$sbd_unit") || exit
        printf '%s\n' "$copy_mark" "$sbd_lines" | put -- "$copy" || exit
        break
    done
fi
# While these are enabled, a start of corosync, pacemaker or dlm starts sbd, also on a node that has left the cluster.
for enabled in "$sbd_unit" sbd_remote.service; do
    [ "$(systemctl is-enabled "$enabled" 2>/dev/null)" != enabled ] || systemctl disable --quiet "$enabled" || exit
done

echo SBD_DELAY_START=no | put -n -- "$this_boot" && systemctl daemon-reload || exit
if [ -n "$renews" ] && [ -e "$outdated" ]; then
    systemctl stop "$sbd_unit" && rm -f "$outdated" || exit
fi
