# shellcheck shell=sh
# Starts the cluster's daemon.
: "${service?}"

as_root systemctl start "$service"
