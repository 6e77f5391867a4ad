# shellcheck shell=sh
# Prints a file, or its checksum.
: "${path?}" "${checksum?}"

if [ -n "$checksum" ]; then
    [ -e "$path" ] || fail "$path: no such file"
    sha256sum <"$path"
else
    cat -- "$path"
fi
