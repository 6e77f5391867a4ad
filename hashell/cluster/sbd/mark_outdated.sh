# shellcheck shell=sh
# Notes that the running sbd has other settings than its file is about to get.
: "${outdated?}"

put -n -- "$outdated" </dev/null || exit
