# shellcheck shell=sh
# Lets another cluster start the units that hashelld has kept to itself.

if [ -e /etc/systemd/system-generators/hashell-guard ]; then
    rm /etc/systemd/system-generators/hashell-guard || exit
    systemctl daemon-reload || exit
fi
