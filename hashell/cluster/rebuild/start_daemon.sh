# shellcheck shell=sh
# Starts the cluster's daemon.
: "${service?}"

systemctl start "$service"
