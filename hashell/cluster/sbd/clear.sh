# shellcheck shell=sh
# Clears the slot of a name on each disk.
: "${disks?}" "${slot_name?}"

eval "set -- $disks"
for disk; do sbd -d "$disk" message "$slot_name" clear || exit; done
