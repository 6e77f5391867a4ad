# shellcheck shell=sh
# Fails while one of these units is active, or this program runs.
: "${title?}" "${units?}" "${program?}"

eval "set -- $units"
for unit; do
    if systemctl is-active --quiet "$unit"; then fail "$title still runs"; fi
done
if [ -n "$program" ] && pidof "$program" >/dev/null; then fail "$title still runs"; fi
