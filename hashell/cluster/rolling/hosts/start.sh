# shellcheck shell=sh
# Starts $job_script in a session of its own, unless the machine has booted since it was looked at.
: "${kind?}" "${job_name?}" "${job_script?}" "${seen_boot?}" "${home?}" "${boot?}"

[ "$boot" = "$seen_boot" ] || exit 0
make_home && mkdir -p "$home/$kind" && cd "$home/$kind" || exit 1
! is_alive "$(cat process 2>/dev/null)" || fail 'an earlier command is still running'
rm -f process code output && printf '%s\n' "$job_name" | put -n name || exit 1
setsid=$(command -v setsid)
printf '%s\n' "$job_script" | (restore_environment && exec "$setsid" sh -s job) >output 2>&1 &
while [ ! -s process ] && born $! >/dev/null; do sleep 0.1; done
[ -s process ] || fail "$(cat output)"
