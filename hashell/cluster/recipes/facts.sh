# shellcheck shell=sh
# Answers questions about a machine; it only reads. `questions` has pairs of a topic and a subject.
# The function of_TOPIC prints the answer, or fails and prints why it cannot tell.
: "${questions?}" "${bytes_max?}"

no() { printf %s "$*"; exit 1; }
has() { command -v "$1" >/dev/null || no "$1 is not installed"; }
of_kind() {
    if [ -d "$1" ]; then echo folder
    elif [ -b "$1" ]; then echo device
    elif [ -f "$1" ]; then echo file
    elif [ -e "$1" ]; then echo other
    else
        above=$1
        until [ -e "$above" ]; do above=$(dirname "$above"); done
        [ -x "$above" ] || [ ! -d "$above" ] || no "$(id -un) may not look into $above"
        echo missing
    fi
}
of_content() {
    [ -f "$1" ] || return 0
    [ -r "$1" ] || no "$(id -un) may not read $1"
    head -c "$((bytes_max + 1))" "$1"
}
of_names() {
    [ -d "$1" ] || return 0
    { [ -r "$1" ] && [ -x "$1" ]; } || no "$(id -un) may not look into $1"
    for name in "$1"/*; do [ ! -f "$name" ] || printf '%s\n' "$name"; done
}
of_program() {
    case $1 in
        /*) [ -f "$1" ] && [ -n "$(find -L "$1" -perm /111)" ] && echo yes ;;
        *) command -v -- "$1" ;;
    esac
    return 0
}
of_driver() {
    cut -f2 /proc/filesystems | grep -Fx -- "$1" && return
    has modinfo
    modinfo -F name "fs-$1"
    return 0
}
of_unit() {
    [ -d /run/systemd/system ] || no "systemd does not run"
    systemctl --root=/ is-enabled -- "$1"
    systemctl is-active -- "$1"
    return 0
}
of_addresses() { has ip; ip -o address show; }
of_routes() {
    has ip
    case $1 in *:*) ip -6 -o route show match "$1" ;; *) ip -4 -o route show match "$1" ;; esac
    return 0
}
of_mounts() { has lsblk; lsblk -nro MOUNTPOINT "$1" || no "lsblk does not know $1"; }
of_fstab() { has findmnt; findmnt --fstab --evaluate -nro OPTIONS --source "$1"; return 0; }
of_fstab_at() { has findmnt; findmnt --fstab -nro OPTIONS --mountpoint "$1"; return 0; }
of_filesystem() {
    has blkid
    [ -r "$1" ] || no "$(id -un) may not read $1"
    blkid -p -o export "$1"
    return 0
}
of_tickets() {
    [ "$(id -u)" = 0 ] || no "only root can try what hacluster may do"
    has setpriv
    tool=crm_ticket
    [ ! -S "$1" ] || tool=/var/lib/hashell/shims/crm_ticket
    has "$tool"
    said=$(cd / && setpriv --reuid hacluster --regid haclient --clear-groups "$tool" --raw 2>&1) ||
        printf '%s\n' "${said:-it fails}"
}
of_host_name() { uname -n; }
of_drbd_module() {
    [ ! -e /proc/drbd ] || { sed -n 's/^version: \([^ ]*\).*/\1/p' /proc/drbd; return; }
    has modinfo
    modinfo -F version drbd
    return 0
}
# With --dry-run, drbdadm adds the section common. Its errors are the answer if it fails.
of_drbd_resource() {
    has drbdadm
    drbdadm --dry-run dump-xml "$1" || drbdadm --dry-run dump-xml "$1" 2>&1
    return 0
}
# Without the module, only the metadata is read: drbdadm would load the module.
of_drbd_disks() {
    [ "$(id -u)" = 0 ] || no "only root can read the state of DRBD"
    [ ! -e /proc/drbd ] || { drbdadm dstate "$1" 2>&1; return 0; }
    drbdadm --dry-run dstate "$1" | while read -r program minor format disk index _; do
        [ "$program" != drbdmeta ] || drbdmeta "$minor" "$format" "$disk" "$index" dstate </dev/null 2>&1
    done
    return 0
}

eval "set -- $questions"
while [ $# -gt 0 ]; do
    { ("of_$1" "$2"); printf '\n%s' $?; } </dev/null 2>/dev/null | say_input answer
    shift 2
done
