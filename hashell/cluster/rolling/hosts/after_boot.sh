# shellcheck shell=sh
# Stored as $home/after-boot. It deletes itself and its unit, starts the cluster's daemon, and runs the shell.
: "${service?}" "${program?}" "${words?}" "${ssh_user?}" "${sudo_user?}"

remove_after_boot_unit
rm -f "$0"
as_root systemctl start "$service"
# The shell that has begun the run goes on, also if the machine has another one.
[ -x "$program" ] || program=$(command -v hashell) || fail 'hashell is not installed'
restore_environment
export HASHELL_SSH_USER="$ssh_user" SUDO_USER="$sudo_user"
eval "set -- $words"
exec "$program" "$@"
