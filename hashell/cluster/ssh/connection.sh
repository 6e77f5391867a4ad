# shellcheck shell=sh
# Runs on this machine, and keeps one connection open. The arguments are the words of ssh for it.
# It prints the path of the socket, and at its end the errors of ssh. The connection ends with the standard input, so
# also if the shell is killed. Ctrl-C leaves it open: the command may need it to clean up.

trap '' INT QUIT PIPE
# The path of a socket has to be short, and $TMPDIR may be closed to the user behind sudo.
folder=$(mktemp -d /tmp/hashell-ssh.XXXXXXXXXX) || exit 1
program=$1
shift
"$program" -N -o ControlMaster=yes -o "ControlPath=$folder/socket" "$@" </dev/null >/dev/null 2>"$folder/errors" &
master=$!
trap 'kill "$master"' HUP TERM
exec 3<&0
{
    read -r _ <&3
    kill "$master"
    # ssh overlooks a SIGTERM that comes just before it begins to wait, and ignores it if the shell's caller did.
    sleep 1
    kill -KILL "$master"
} >/dev/null 2>&1 &
echo "$folder/socket"
wait "$master" 2>/dev/null
code=$?
kill -KILL $! 2>/dev/null
tail -n 20 "$folder/errors"
rm -rf "$folder"
exit "$code"
