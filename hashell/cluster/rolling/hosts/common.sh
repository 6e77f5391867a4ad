# shellcheck shell=sh
# What stands before each script of this folder. A run may update hashell, and other releases then go on with it: the
# files in $home, and the names of boots and processes, have to stay as they are.
: "${system_folder?}" "${after_boot_unit?}"

# born PID: print when a process has started; fails if it has ended.
born() {
    # shellcheck disable=SC2046 # Each field becomes an argument.
    set -- $(sed 's/.*) //' "/proc/$1/stat" 2>/dev/null)
    [ $# -ge 20 ] && [ "$1" != Z ] && echo "${20}"
}

# A boot is also named by the start of PID 1, because a container may have the boot id of its host.
boot=$(cat /proc/sys/kernel/random/boot_id).$(born 1)

# stamp PID: print the name of a process. It has the start and the boot, because ids are used again.
stamp() {
    started=$(born "$1") && echo "$1.$started.$boot"
}

# is_alive STAMP
is_alive() {
    [ -n "$1" ] && [ "$(stamp "${1%%.*}")" = "$1" ]
}

if [ "$(id -u)" = 0 ] || [ -w "$system_folder" ]; then home=$system_folder; else home=$HOME/.hashell-rolling; fi

make_home() {
    # shellcheck disable=SC2174 # Only the last folder is private.
    mkdir -p "${home%/*}" && mkdir -p -m 700 "$home"
}

remove_after_boot_unit() {
    as_root systemctl -q disable "$after_boot_unit" 2>/dev/null
    as_root rm -f "/etc/systemd/system/$after_boot_unit"
}
