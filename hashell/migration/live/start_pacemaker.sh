# shellcheck shell=sh
# Starts corosync and Pacemaker, now and at every boot, unless Pacemaker runs.
: "${cib?}" "${size?}"

if systemctl is-active --quiet pacemaker; then exit 0; fi
# The configuration has to be there at the first moment: an old one would not say that nobody may act yet.
file=/var/lib/pacemaker/cib/cib.xml
rm -f "$file.sig" || exit
decoded "$cib" | put -m 600 -o hacluster -g haclient -s "$size" "$file" || exit
systemctl enable --now corosync pacemaker || exit
if grep -q '^[[:space:]]*device' /etc/corosync/corosync.conf; then systemctl enable --now corosync-qdevice; fi
