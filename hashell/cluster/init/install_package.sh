# shellcheck shell=sh
# Installs the Debian package that is attached.
file=$(mktemp --suffix=.deb) || exit
trap 'rm -f "$file"' EXIT
attached >"$file" && chmod 644 "$file" || exit
export DEBIAN_FRONTEND=noninteractive
apt-get install -q -y "$file" || { apt-get update -q && apt-get install -q -y "$file"; }
