# shellcheck shell=sh
# Tells which of these programs are not installed.
: "${programs?}"

[ ! -r /etc/os-release ] || say_input os_release </etc/os-release
eval "set -- $programs"
for program; do
    command -v "$program" >/dev/null || say missing "$program"
done
