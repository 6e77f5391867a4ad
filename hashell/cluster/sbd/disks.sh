# shellcheck shell=sh
# Tells what disks hold, and whether a watchdog device exists. It only reads. A disk's facts begin with its number.
: "${disks?}" "${watchdog?}" "${limit_s?}" "${bytes_max?}"

briefly() { timeout -s KILL "$limit_s" "$@" 2>/dev/null; }
beginning() { briefly dd if="$(readlink -f "$disk")" bs=1M count=1 iflag="$how" status=none "$@"; }
tell() { say "$number.$1" "$2"; }

# Sets `how`. The dd of uutils cannot read directly; nocache drops what it has read, so the next read reaches the disk.
# A disk that hangs is not tried again.
is_readable() {
    how=direct
    beginning of=/dev/null || { [ $? = 1 ] && how=nocache && beginning of=/dev/null && beginning of=/dev/null; }
}

look() {
    [ -e "$disk" ] || { tell flaw 'does not exist'; return; }
    [ -b "$disk" ] || { tell flaw 'is not a block device'; return; }
    is_readable || { tell flaw 'cannot be read'; return; }
    tell number "$(stat -L -c %t:%T "$disk")"
    tell size "$(blockdev --getsize64 "$disk")"
    if dump=$(briefly sbd -d "$disk" dump); then
        slots=$(briefly sbd -d "$disk" list) || { tell flaw 'has slots that cannot be read'; return; }
        printf '%s\n' "$dump" | head -c "$bytes_max" | say_input "$number.dump"
        printf '%s\n' "$slots" | head -c "$bytes_max" | say_input "$number.list"
        return
    fi
    tell kind "$(briefly blkid -p -o value -s TYPE -s PTTYPE "$disk" | head -n 1)"
    { beginning || echo unread; } | tr -d '\0' | grep -qa '' && tell data yes
    [ -z "$(lsblk -nro NAME,MOUNTPOINT "$disk" 2>/dev/null | awk 'NR > 1 || NF > 1')" ] || tell busy yes
}

number=0
eval "set -- $disks"
for disk; do
    look
    number=$((number + 1))
done
[ ! -c "$watchdog" ] || say watchdog
