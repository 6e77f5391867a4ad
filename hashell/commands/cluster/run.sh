# shellcheck shell=sh
# Runs a line of the user as `ssh NODE LINE` would: in the shell of the login, with its functions and aliases.
: "${line?}" "${is_here?}"

if [ -n "$is_here" ]; then
    restore_environment
    exec sh -c "$line"
fi
exec_in_login_shell "$line"
