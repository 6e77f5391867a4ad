# shellcheck shell=sh
# Creates a quorum disk with the hashell that has sent this script, whatever the disk holds.
: "${python?}" "${kind?}" "${path?}" "${nodes?}" "${cluster?}" "${interval?}" "${tko?}"

"$python" -m hashell --cluster "$kind" --force cluster qdisk create "$path" \
    --nodes "$nodes" --cluster="$cluster" --interval "$interval" --tko "$tko"
