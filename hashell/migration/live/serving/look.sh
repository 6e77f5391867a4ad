# shellcheck shell=sh
# Tells whether the old cluster and hashelld run on this machine, and which addresses it has.
: "${program?}" "${unit?}"

if systemctl is-active --quiet "$program" || pidof "$program" >/dev/null; then say running; fi
[ "$(systemctl is-active "$program")" != deactivating ] || say ending
if systemctl is-enabled --quiet "$program" 2>/dev/null; then say enabled; fi
if systemctl is-active --quiet "$unit"; then say hashelld; fi
if systemctl is-enabled --quiet "$unit" 2>/dev/null; then say hashelld_at_boot; fi
systemctl cat "$program" >/dev/null 2>&1 || say no_unit
ip -o address show | while read -r _ _ _ address _; do say address "${address%/*}"; done
