# shellcheck shell=sh
# Tells what the journal has of hashelld, sbd and the kernel in the last boots, and how these began and ended.
: "${service?}" "${boots?}" "${lines?}" "${fields?}" "${limit_s?}"

# What the kernel says of resets, hangs, a lack of memory, and lost disks and links.
signs='watchdog|softdog|wdt|sysrq|panic|oops|BUG:|lockup|blocked for more than|rcu.*stall|out of memory|oom[-_]'
signs="$signs|I/O error|failing path|machine check|hardware error|critical temperature|link is down"
ends=$(($(date +%s) + limit_s))

# look OPTION...: journalctl for the time that is left, so that a slow journal still gives its newest boots.
look() {
    left=$((ends - $(date +%s)))
    [ "$left" -le 0 ] || timeout "$left" journalctl --system --quiet --no-pager "$@"
}

# entries OPTION...: those of one boot.
entries() {
    look --boot="$boot" --all --output=json --output-fields="$fields" "$@"
}

# of_service NAME BYTES: a process that has just ended is not known by its unit.
of_service() {
    entries --lines="$lines" "_SYSTEMD_UNIT=$1.service" + "UNIT=$1.service" _PID=1 + "SYSLOG_IDENTIFIER=$1" _UID=0 |
        tail -c "$2" | say_input entries "$boot"
}

command -v journalctl >/dev/null || fail 'journalctl is not installed'
if [ -z "$(look --lines=1 --output=json)" ]; then
    [ "$(id -u)" = 0 ] || fail 'it is empty, or only root and the group systemd-journal may read it'
    fail "it is empty, or journalctl fails: $(look --lines=1 2>&1 | tail -n 1)"
fi
[ ! -e "/run/log/journal/$(cat /etc/machine-id)/system.journal" ] || say volatile
! systemd-detect-virt --quiet --container 2>/dev/null || say container
present=$(tr -d - </proc/sys/kernel/random/boot_id)
say present "$present"
earlier=$(look --list-boots | awk -v present="$present" 'length($2) == 32 && $2 != present { print $2 }' | tac)
for boot in $(printf '%s\n' "$present" "$earlier" | head -n "$boots"); do
    of_service sbd 1000000
    of_service "$service" 8000000
    entries --lines=20000 _TRANSPORT=kernel | grep -Ei "$signs" | tail -n "$lines" | tail -c 1000000 |
        say_input entries "$boot"
    entries | head -n 1 | say_input first "$boot"
    entries --lines=20 _PID=1 | say_input systemd "$boot"
    entries --lines=1 | say_input last "$boot"
done
[ "$(date +%s)" -lt "$ends" ] || say late
