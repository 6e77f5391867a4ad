# shellcheck shell=sh
# Runs a command of this machine's hashell, which may be of the previous release, with the daemon at a socket.
: "${socket?}" "${words?}"

unset HASHELL_HOST
eval "set -- $words"
hashell --socket "$socket" "$@"
