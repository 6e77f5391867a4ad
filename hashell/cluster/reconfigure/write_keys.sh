# shellcheck shell=sh
# Writes the key files of a daemon. Before that, it deletes the copies with an old key that hashell has left here.
: "${paths?}" "${content?}" "${size?}" "${old?}" "${state?}"

eval "set -- $paths"
for path; do
    target=$(readlink -m -- "$path")
    for copy in "${HASHELL_COPIES:-/var/backups/hashell}$target"* "$state"/before-restore-*/files"$path" \
        "${target%/*}"/.hashell.??????; do
        if [ -f "$copy" ] && decoded "$old" | grep -qFf - "$copy"; then rm -f "$copy" || exit; fi
    done
    decoded "$content" | put -n -m 600 -s "$size" "$path" || exit
done
