# shellcheck shell=sh
# Gives a name a slot on each disk. sbd waits after each, so all are written at once.
: "${disks?}" "${slot_name?}"

started=''
eval "set -- $disks"
for disk; do
    sbd -d "$disk" allocate "$slot_name" &
    started="$started $!"
done
for job in $started; do wait "$job" || exit; done
