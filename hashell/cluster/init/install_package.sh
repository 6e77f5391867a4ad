# shellcheck shell=sh
# Installs the Debian package that is attached.
file=$(mktemp --suffix=.deb) || exit
trap 'rm -f "$file"' EXIT
attached >"$file" && chmod 644 "$file" || exit
export DEBIAN_FRONTEND=noninteractive
apt-get install -q -y "$file" >/dev/null 2>&1 && exit
# One source that cannot be reached need not matter. apt gives its reasons on both outputs.
apt-get update -qq >&2
apt-get install -q -y "$file" >&2
