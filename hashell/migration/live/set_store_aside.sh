# shellcheck shell=sh
# Comes before the start of hashelld, and ends the script if that runs already.
# The store of an earlier cluster would bring back its configuration, and with it the right to act.
: "${unit?}" "${state?}"

if systemctl is-active --quiet "$unit"; then exit 0; fi
for old in "$state"/hashelld.sqlite*; do
    [ ! -e "$old" ] || mv "$old" "$state/before-move-${old##*/}" || exit
done
