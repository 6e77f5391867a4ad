# shellcheck shell=sh
# Tells what a change of hashelld.toml has to know of a machine. Without lock, it does not look for a running command.
: "${unit?}" "${config?}" "${config_bytes_max?}" "${record?}" "${lock?}"

say user "$(id -u)"
say host "$(uname -n)"
say boot "$(cat /proc/sys/kernel/random/boot_id)"
say service "$(systemctl is-active "$unit" 2>/dev/null)"
say kill_mode "$(systemctl show -p KillMode --value "$unit" 2>/dev/null)"
if [ -r "$lock" ] && command -v flock >/dev/null && ! flock -sn "$lock" true; then say locked; fi
ip -o address show 2>/dev/null | say_input addresses
head -c "$config_bytes_max" "$config" 2>/dev/null | say_input config
if [ -r "$record" ]; then say_input record <"$record"; fi
