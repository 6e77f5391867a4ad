# shellcheck shell=sh
# Has the hashell of a node ask the fencing devices.
: "${cluster?}"

unset HASHELL_HOST
hashell --cluster "$cluster" --json cluster health --fencing --local
