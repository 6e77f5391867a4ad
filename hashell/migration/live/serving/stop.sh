# shellcheck shell=sh
# Stops Heartbeat or keepalived, which stops its services first, and keeps it from starting at boot.
: "${program?}" "${limit_s?}"

# `heartbeat -k`, by which systemd stops it, looks only once a second whether it has ended. The services need not wait.
runs() {
    # shellcheck disable=SC2046 # These are numbers.
    set -- $(pidof "$program")
    [ $# -gt 1 ] || { [ $# = 1 ] && [ "$1" != "$(systemctl show --value -p ControlPID "$program")" ]; }
}

systemctl disable --quiet "$program" || exit
# One that was started by hand is not in its unit.
if ! systemctl is-active --quiet "$program" && read -r pid 2>/dev/null <"/run/$program.pid"; then
    if pidof "$program" | grep -qw "$pid"; then kill "$pid"; fi
fi
systemctl stop --no-block "$program" || exit
ends=$(($(date +%s) + limit_s))
while runs; do
    [ "$(date +%s)" -lt $ends ] || fail "$program has not ended after $limit_s s"
    sleep 0.05
done
[ -z "$(systemctl show --value -p ExecStopPost "$program")" ] || systemctl stop "$program"
