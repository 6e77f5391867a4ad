# shellcheck shell=sh
# Keeps the daemon from starting at boot, and moves the stores into a folder beside them.
# The lock is held meanwhile, so no daemon has the store open, or opens a half of it.
: "${unit?}" "${states?}" "${aside?}" "${replaces?}" "${mark_name?}"
set -eu
umask 077

set_aside() {
    if is_busy "$state"; then fail 'hashelld runs'; fi
    [ -d "$state" ] || return 0
    rm -f "$state/$mark_name"
    set -- "$state"/hashelld.sqlite*
    [ -e "$1" ] || return 0
    mkdir -p "$state/$aside"
    [ -z "$replaces" ] || rm -f "$state/$aside"/hashelld.sqlite*
    flock -n "$state" mv -t "$state/$aside" "$@" || fail "the store in $state cannot be moved"
    sync -f "$state"
    say kept "$state/$aside"
}

if systemctl is-enabled --quiet "$unit" 2>/dev/null; then systemctl disable --quiet "$unit"; fi
eval "set -- $states"
for state; do set_aside; done
