# shellcheck shell=sh
# Deletes the store, the secrets and the files of an instance that is stopped.
: "${state:?}" "${secrets:?}" "${files?}"

eval "set -- $files"
rm -rf -- "$state" "$secrets" && rm -f -- "$@"
