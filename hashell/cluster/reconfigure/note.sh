# shellcheck shell=sh
# Writes the record of a change. Only root can read it: the files in it may have secrets for agents.
: "${record?}" "${content?}" "${size?}"

decoded "$content" | put -n -m 600 -s "$size" "$record"
