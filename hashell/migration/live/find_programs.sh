# shellcheck shell=sh
# Tells which of these programs are not installed.
: "${programs?}"

eval "set -- $programs"
for program; do
    command -v "$program" >/dev/null || say missing "$program"
done
