# shellcheck shell=sh
# Stops Pacemaker and corosync, and keeps them from starting at boot.

systemctl disable --now pacemaker corosync || exit
# An enabled quorum device would start corosync at the next boot.
if systemctl is-enabled --quiet corosync-qdevice 2>/dev/null; then systemctl disable --now corosync-qdevice; fi
