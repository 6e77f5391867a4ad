# shellcheck shell=sh
# A function for facts.sh, look_at_stores.sh and set_aside.sh.
: "${unit?}"

# is_busy STATE: does a daemon run? It locks its state directory, however it was started.
is_busy() {
    case $(systemctl is-active "$unit" 2>/dev/null) in active | activating | deactivating | reloading) return 0 ;; esac
    [ -d "$1" ] && ! flock -n "$1" true
}
