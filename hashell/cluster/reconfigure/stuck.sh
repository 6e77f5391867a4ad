# shellcheck shell=sh
# Tells whether a daemon waits in the kernel for two seconds on end.
: "${unit?}"

pid=$(systemctl show -p MainPID --value "$unit")
for _ in 1 2 3 4 5 6 7 8; do
    grep -qs '^State:.D' /proc/"$pid"/task/*/status || exit 0
    sleep 0.25
done
say stuck
