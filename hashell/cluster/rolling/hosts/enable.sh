# shellcheck shell=sh
# Installs the unit that runs $stored after the next boot, as the user with the id $uid. It runs as root.
: "${after_boot_unit?}" "${stored?}" "${uid?}"

put -n "/etc/systemd/system/$after_boot_unit" <<END || exit 1
[Unit]
Description=hashell, the rest of a rolling run
Documentation=man:hashell-maintenance(7)
Wants=network-online.target
After=network-online.target

[Service]
User=$uid
ExecStart=/bin/sh "$stored"

[Install]
WantedBy=multi-user.target
END
systemctl -q enable "$after_boot_unit"
