# shellcheck shell=sh
# Makes a key for ssh, unless the user has one, in a file or in an agent.

set -- "$HOME"/.ssh/id_*.pub
if [ -e "$1" ] || ssh-add -l >/dev/null 2>&1; then exit 0; fi
umask 077
mkdir -p "$HOME/.ssh" && ssh-keygen -q -t ed25519 -N '' -f "$HOME/.ssh/id_ed25519"
