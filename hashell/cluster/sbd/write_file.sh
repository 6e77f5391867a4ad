# shellcheck shell=sh
# Replaces sbd's file, or a drop-in.
: "${sbd_path?}" "${sbd_content?}" "${sbd_size?}"

decoded "$sbd_content" | put -s "$sbd_size" -- "$sbd_path" || exit
