# shellcheck shell=sh
# Tells the name of a machine, whether a replacement has begun there since it booted, and which secrets it has.
: "${mark?}" "${secrets?}"

say host "$(uname -n)"
[ ! -e "$mark" ] || say replaced
for path in "$secrets"/*; do
    [ ! -f "$path" ] || say secret "${path##*/}"
done
