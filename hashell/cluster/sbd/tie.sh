# shellcheck shell=sh
# Puts the drop-ins into effect, and turns sbd's delay off until the next boot. With `renews`, it stops an outdated sbd.
: "${this_boot?}" "${renews?}" "${outdated?}" "${sbd_unit?}"

echo SBD_DELAY_START=no | put -n -- "$this_boot" && systemctl daemon-reload || exit
if [ -n "$renews" ] && [ -e "$outdated" ]; then
    systemctl stop "$sbd_unit" && rm -f "$outdated" || exit
fi
