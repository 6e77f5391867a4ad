# shellcheck shell=sh
# Tells what the key files of a daemon contain.
: "${paths?}"

eval "set -- $paths"
for path; do head -c 4096 "$path" | say_input keys; done
