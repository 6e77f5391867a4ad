# shellcheck shell=sh
# Tells one store of a state directory. Number 1 is the present one, and those that restores have set aside follow,
# the latest first. It only reads.
: "${state?}" "${prefix?}" "${number?}"
set -eu

set --
for store in "$state/$prefix"*/hashelld.sqlite "$state/hashelld.sqlite"; do
    [ ! -e "$store" ] || set -- "$store" "$@"
done
[ $# -ge "$number" ] || exit 0
shift $((number - 1))
say_input database <"$1"
[ ! -e "$1-wal" ] || say_input wal <"$1-wal"
