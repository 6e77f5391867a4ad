# shellcheck shell=sh
# Tells the summary of the last run that has ended here.
: "${home?}"

[ ! -r "$home/summary" ] || say_input summary <"$home/summary"
