# shellcheck shell=sh
# Takes part in the trial of the port, if it is given a task, and tells the rules of firewalld and ufw.
# Another script may follow. The times tell when the trial ran, whatever the clock of this machine says.
: "${program?}" "${task?}" "${python?}"

say began "$(date +%s.%N)"
trap 'say ended "$(date +%s.%N)"' EXIT
if [ -n "$task" ]; then
    say task
    for python in "$python" python3 python3.14 python3.13 python3.12 python3.11; do
        command -v "$python" >/dev/null || continue
        say python
        tried=$("$python" -I -S -c "$program" "$task" 2>/dev/null) && say tried "$tried" && break
    done
fi

# say_files NAME FILE...: each line with the name of its file before it.
say_files() {
    name=$1
    shift
    grep -asH '' "$@" | say_input "$name"
}

say interfaces "$(ip -o address 2>/dev/null)"
if command -v firewall-cmd >/dev/null && [ -r /etc/firewalld ]; then
    if systemctl is-enabled --quiet firewalld 2>/dev/null; then say enabled firewalld; fi
    if zones=$(timeout 20 firewall-cmd --list-all-zones 2>/dev/null); then
        say running firewalld
        say zones "$zones"
    elif systemctl is-active --quiet firewalld 2>/dev/null; then
        say running firewalld
    fi
    say_files firewalld /usr/lib/firewalld/[zps]*/*.xml /etc/firewalld/*/*.xml /etc/firewalld/direct.xml \
        /etc/firewalld/firewalld.conf
    # The program that brings an interface up may name its zone.
    grep -sH '^ZONE=' /etc/sysconfig/network*/ifcfg-* | tr -d "\"'" | while IFS=: read -r file line; do
        say zone "${file##*/ifcfg-}" "${line#ZONE=}"
    done
    nmcli -t -f UUID,DEVICE connection show --active 2>/dev/null | while IFS=: read -r uuid device; do
        say zone "$device" "$(nmcli -g connection.zone connection show uuid "$uuid" 2>/dev/null)"
    done
fi
if command -v ufw >/dev/null && [ -r /etc/ufw/user.rules ]; then
    if grep -qsi '^ENABLED=.\?yes' /etc/ufw/ufw.conf && systemctl is-enabled --quiet ufw 2>/dev/null; then
        say enabled ufw
    fi
    if timeout 20 ufw status 2>/dev/null | grep -q '^Status: active'; then say running ufw; fi
    say_files ufw /etc/default/ufw /etc/ufw/*.rules
fi
say checked "$(date +%s.%N)"
