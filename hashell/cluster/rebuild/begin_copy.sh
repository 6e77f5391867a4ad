# shellcheck shell=sh
# Starts $job in a session of its own, so that a lost connection does not end it. If it runs already, it goes on.
: "${job?}" "${log?}"

umask 077
exec 9>>"$log"
flock -w 1 9 || exit 0
: >"$log"
printf '%s\n' "$job" | setsid --fork sh -s copy >&9 2>&1
