# shellcheck shell=sh
# Tells the name of the process with this id, if it runs.
: "${pid?}"

! process=$(stamp "$pid") || say process "$process"
