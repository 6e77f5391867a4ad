# shellcheck shell=sh
# Notes that a replacement has set this machine up.
: "${mark?}"

date | put -n -- "$mark"
