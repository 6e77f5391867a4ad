# shellcheck shell=sh
# Makes hashell.deb in an empty folder, from the package that is installed on this machine.
: "${folder?}"

set -e
cd "$folder"
(umask 022 && mkdir tree tree/DEBIAN)
dpkg -s hashell | grep -vE '^(Status:|Conffiles:| /etc/)' >tree/DEBIAN/control
dpkg-query --control-list hashell | grep -x 'p[a-z]*' | while read -r name; do
    dpkg-query --control-show hashell "$name" >"tree/DEBIAN/$name"
    chmod 755 "tree/DEBIAN/$name"
done
dpkg -L hashell | sed -n 's:^/\(..*\):\1:p' | tar -C / -c --no-recursion --ignore-failed-read -T - >tree.tar
tar -C tree -x -f tree.tar
find tree -path 'tree/etc/*' -type f -printf '/%P\n' >tree/DEBIAN/conffiles
chmod 755 tree
dpkg-deb --root-owner-group -Zgzip --build tree hashell.deb >/dev/null
