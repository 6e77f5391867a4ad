# shellcheck shell=sh
# Writes a daemon's file, or one beside it, with the owner and mode of the daemon's. A failure ends the script.
# The record has the old file already, and the way back must not depend on room for another copy.
: "${config?}" "${suffix?}" "${content?}" "${size?}"

decoded "$content" | put -n -l "$config" -s "$size" "$config$suffix" || exit
