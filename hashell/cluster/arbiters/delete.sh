# shellcheck shell=sh
# Deletes the store and the files of an instance that is stopped.
: "${state:?}" "${files?}"

eval "set -- $files"
rm -rf -- "$state" && rm -f -- "$@"
