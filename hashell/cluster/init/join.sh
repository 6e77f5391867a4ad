# shellcheck shell=sh
# Writes the files of a node. The token goes through standard input: others could see an argument.
: "${token?}" "${node?}" "${instance?}"

printf %s "$token" | hashell cluster join --file - --own "$node" --force ${instance:+--instance "$instance"}
