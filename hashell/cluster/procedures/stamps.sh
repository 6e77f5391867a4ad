# shellcheck shell=sh
# Names boots and processes. Other releases compare these names, so they have to stay as they are.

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
