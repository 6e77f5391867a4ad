# shellcheck shell=sh
# Has this machine's hashelld check a file. The trial stands beside the real file, for its relative paths.
: "${beside?}" "${content?}"

trial=$(mktemp "$beside.XXXXXX") || exit
trap 'rm -f "$trial"' EXIT
decoded "$content" >"$trial" || exit
hashelld check "$trial"
