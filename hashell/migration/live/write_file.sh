# shellcheck shell=sh
# Writes a file for corosync or Pacemaker, and keeps another one that was there. With group, that gets its folder, too.
: "${path?}" "${content?}" "${size?}" "${mode?}" "${group?}"

decoded "$content" | put -m "$mode" -o root -g "${group:-root}" -s "$size" -k "$path.before-move" "$path" || exit
[ -z "$group" ] || chgrp "$group" "${path%/*}"
