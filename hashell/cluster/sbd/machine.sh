# shellcheck shell=sh
# Tells what a node has of sbd: its programs, its file, its processes, and the units that wait for it. It only reads.
: "${agent?}" "${plugin?}" "${files?}" "${bytes_max?}" "${outdated?}" "${sbd_unit?}" "${units?}"

say host "$(uname -n)"
[ ! -r /etc/os-release ] || say_input os_release </etc/os-release
command -v sbd >/dev/null && say installed
command -v "$agent" >/dev/null && say agent "$agent"
command -v stonith >/dev/null && ls /usr/lib*/stonith/plugins/"$plugin" >/dev/null 2>&1 && say agent "$plugin"

eval "set -- $files"
for file; do
    [ -f "$file" ] || continue
    [ "$(stat -L -c %s "$file")" -le "$bytes_max" ] || fail "$file is too large"
    # say_input hides a failure to read, and a set-up would replace the file by one without the user's lines.
    cat "$file" >/dev/null || exit
    # shellcheck disable=SC2094 # The first is only its name.
    say_input file "$file" <"$file"
    ! grep -q '^[^#]*SBD_DEVICE=.*/' "$file" || break
done

grep -lsx sbd /proc/[0-9]*/comm | while read -r name; do
    process=${name%/comm}
    [ "$(readlink "$process/ns/pid")" = "$(readlink /proc/self/ns/pid)" ] || continue
    [ "$(stat -c %u "$process" 2>/dev/null)" = "$(id -u)" ] || continue
    say title "$(head -c 1024 "$process/cmdline" 2>/dev/null | tr -d '\0\n')"
done
[ ! -e "$outdated" ] || say outdated
say service "$(systemctl is-active "$sbd_unit" 2>/dev/null)"
say part_of "$(systemctl show --value -p PartOf "$sbd_unit" 2>/dev/null)"

eval "set -- $units"
for unit; do
    ties=$(systemctl show -p Requires -p After "$unit" 2>/dev/null | grep -c "[= ]$sbd_unit\( \|\$\)")
    [ "$ties" != 2 ] || say before "$unit"
done
