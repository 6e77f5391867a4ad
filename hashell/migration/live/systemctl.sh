# shellcheck shell=sh
# Runs systemctl for a service of Pacemaker or sbd.
: "${words?}"

eval "set -- $words"
systemctl "$@"
