# shellcheck shell=sh
# Unpacks the virtual environment that is attached.
# A small installation of Red Hat has no tar, and its python3 may be another version than that of the environment.
: "${programs?}"

eval "set -- $programs"
for program; do
    command -v "$program" >/dev/null || fail "$program is missing, so the virtual environment cannot be copied there"
done
umask 022 # For the folders above it, which the archive does not have.
attached | tar -C / -x
