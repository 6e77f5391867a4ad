# shellcheck shell=sh
# Tells whether another machine accepts connections on a port.
: "${python?}" "${address?}" "${port?}"

connecting='import socket, sys; socket.create_connection(tuple(sys.argv[1:]), 3)'
if "$python" -I -c "$connecting" "$address" "$port" 2>/dev/null; then say listens; fi
