# shellcheck shell=sh
# Removes the record of a change.
: "${record?}"

rm -f "$record"
