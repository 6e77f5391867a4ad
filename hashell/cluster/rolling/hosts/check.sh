# shellcheck shell=sh
# Fails if no job can run on this machine.
: "${reboots?}"

command -v setsid >/dev/null || fail 'it lacks setsid'
decoded '' || fail 'it lacks programs of coreutils'
[ -z "$reboots" ] || as_root true 2>/dev/null || fail "$(id -un) may not reboot it with sudo -n"
