# shellcheck shell=sh
# Marks the beginning of an answer. What the login and sudo have printed stands before it.
: "${mark?}"

printf '\n%s begin\n' "$mark" >&2
printf '\n%s begin\n' "$mark"
