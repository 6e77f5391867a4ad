# shellcheck shell=sh
# Tells whether a file was written after its daemon had read it, and had made its socket.
: "${config?}" "${socket?}"

# shellcheck disable=SC3013 # dash, bash and BusyBox have -nt, and POSIX has had it since 2024.
if [ -S "$socket" ] && [ "$config" -nt "$socket" ]; then say edited; fi
