# shellcheck shell=sh
# Writes the file that is attached, with its mode and time.
: "${path?}" "${mode?}" "${folder_modes?}" "${size?}" "${time?}"

folder='' rest=${path#/}
for folder_mode in $folder_modes; do
    folder=$folder/${rest%%/*} rest=${rest#*/}
    [ -d "$folder" ] || mkdir -m "$folder_mode" "$folder" || exit
done
set -- -m "$mode" -s "$size"
if [ -f "$path" ]; then
    # A copy of an image or an archive could fill /var.
    [ "$(stat -L -c %s "$path")" -le $((16 * 1024 * 1024)) ] || set -- "$@" -n
elif [ -n "${SUDO_USER-}" ] && sudo -n -u "$SUDO_USER" test -w "${path%/*}/"; then
    # The login did not need sudo for this file, so the file is its own.
    set -- "$@" -o "$SUDO_USER" -g "$(id -g "$SUDO_USER")"
fi
attached | put "$@" "$path" || exit
touch -d "@$time" "$path" 2>/dev/null
echo copied
