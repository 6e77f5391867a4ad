# shellcheck shell=sh
# Writes the file that is attached, with its mode and time.
: "${path?}" "${mode?}" "${size?}" "${time?}"

[ -d "${path%/*}/" ] || fail "the folder ${path%/*} is missing"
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
