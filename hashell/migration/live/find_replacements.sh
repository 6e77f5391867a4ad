# shellcheck shell=sh
# Tells which of these programs were written by `tools install`, in the PATH or under their full path.
: "${programs?}" "${mark?}"

eval "set -- $programs"
for program; do
    for found in "$(command -v "$program")" "/usr/sbin/$program"; do
        [ ! -f "$found" ] || ! head -c 200 "$found" | grep -qxF "$mark" || say folder "${found%/*}"
    done
done
