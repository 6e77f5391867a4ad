# shellcheck shell=sh
# Runs `systemctl VERB` for a daemon, and ends the script if that fails. With unit_file, a missing service is made first.
: "${verbs?}" "${unit?}" "${unit_file?}" "${is_template?}"

if [ -n "$unit_file" ] && ! systemctl cat "$unit" >/dev/null 2>&1; then
    unit_text=$(hashelld unit ${is_template:+--template}) || exit
    printf '%s\n' "$unit_text" | put "$unit_file" || exit
    systemctl daemon-reload || exit
fi
eval "set -- $verbs"
begun=$(date +%s)
systemctl "$@" "$unit" || {
    code=$?
    # systemctl does not say why a daemon has refused to start.
    { journalctl --sync; journalctl -u "$unit" -o cat "--since=@$begun"; } 2>/dev/null | grep ^hashelld: | tail -n 1 >&2
    exit "$code"
}
