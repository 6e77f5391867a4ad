# shellcheck shell=sh
# shellcheck disable=SC2030,SC2031 # The parts of put run in its subshell.
# The functions with which every script changes files. They return 1 after an error, and leave the file as it was.

# put [-m MODE] [-o USER] [-g GROUP] [-l MODEL] [-s BYTES] [-k COPY | -n] PATH
#
# Replace a file with standard input, in one step and on the disk. A symbolic link stays, and its target is replaced.
# Missing folders are made. If the content is the same, only the mode and owner that are given are set.
#   -m, -o, -g  Without them the file keeps what it has. A new file gets 644, and belongs to the script's user.
#   -l  Take the mode and owner from this other file.
#   -s  Change nothing unless the input has this size. A pipe does not tell that its writer has failed.
#   -k  Keep the old file under this name, and not in /var/backups/hashell/PATH, where only root can look.
#   -n  Keep no copy: for hashell's own records.
# It says the facts `changed PATH` and `kept PATH COPY`.
put() (
    mode='' user='' group='' model='' size='' copy='' keeps=yes OPTIND=1
    while getopts m:o:g:l:s:k:n option; do
        case $option in
            m) mode=$OPTARG ;;
            o) user=$OPTARG ;;
            g) group=$OPTARG ;;
            l) model=$OPTARG ;;
            s) size=$OPTARG ;;
            k) copy=$OPTARG ;;
            n) keeps='' ;;
            *) exit 1 ;;
        esac
    done
    shift $((OPTIND - 1))
    target=$(readlink -m -- "$1") || fail "$1 cannot be resolved"
    folder=${target%/*}/
    # readlink also follows what the kernel would not: the link of another user in /tmp.
    case $(stat -L -- "$1" 2>&1 >/dev/null) in *denied) fail "$(id -un) may not write $1" ;; esac
    [ ! -e "$target" ] || [ -f "$target" ] || fail "$1 is not a plain file"
    (umask 022 && mkdir -p "$folder") || exit 1

    in_place=''
    if [ -w "$folder" ]; then
        new=$(mktemp "$folder.hashell.XXXXXX") || exit 1
    else
        [ -w "$target" ] || fail "$(id -un) may not write $1"
        in_place=yes
        new=$(mktemp) || exit 1
    fi
    trap 'rm -f "$new"' EXIT
    trap 'exit 1' HUP INT PIPE TERM
    cat >"$new" || exit 1
    [ -z "$size" ] || [ "$(wc -c <"$new")" -eq "$size" ] || fail "the content of $1 is not complete"

    if [ -e "$target" ] && frame_is_same "$new" "$target"; then
        frame_set_rights "$target"
        exit
    fi
    if [ ! -e "$target" ]; then
        [ -n "$mode$model" ] || mode=644
    else
        [ -z "$keeps" ] || frame_keep "$1" || fail "$1 was not changed, because no copy of it could be kept"
        # Only root can give a file away. cp also takes the access list and the label of SELinux.
        chown --reference="$target" "$new" 2>/dev/null || in_place=yes
        if [ -z "$in_place" ]; then
            cp --attributes-only --preserve=all "$target" "$new" 2>/dev/null || true
            chmod --reference="$target" "$new" && touch "$new" || exit 1
        fi
    fi
    if [ -z "$in_place" ]; then
        frame_set_rights "$new" && frame_sync "$new" || exit 1
        if ! refusal=$(mv -fT "$new" "$target" 2>&1); then
            # A file that is a mount point, such as /etc/hosts in a container, can only be overwritten.
            case $refusal in *busy*) in_place=yes ;; *) fail "$refusal" ;; esac
        fi
    fi
    if [ -n "$in_place" ]; then
        frame_overwrite || exit 1
    else
        frame_sync "$folder" || exit 1
    fi
    say changed "$1"
)

# append_lines PATH LINE...: add the lines that a file does not have yet. Its last line may lack the line end.
append_lines() (
    path=$1
    shift
    old=''
    if [ -e "$path" ]; then
        old=$(cat -- "$path" && echo .) || exit 1
        old=${old%.}
    fi
    end='
'
    case $old in '' | *"$end") text=$old ;; *) text=$old$end ;; esac
    complete=$text
    for line; do
        case $end$text in *"$end$line$end"*) ;; *) text=$text$line$end ;; esac
    done
    [ "$text" = "$complete" ] || printf %s "$text" | put -- "$path"
)

# The rest are parts of put, and use its variables.

# Without an option, the sync of uutils waits for all file systems, also for one that hangs.
frame_sync() {
    case $(sync --version 2>&1) in *GNU*) sync "$1" ;; *) sync -f "$1" ;; esac
}

frame_is_same() {
    if command -v cmp >/dev/null; then cmp -s "$1" "$2"; else [ "$(sha256sum <"$1")" = "$(sha256sum <"$2")" ]; fi
}

frame_set_rights() {
    { [ -z "$model" ] || { chown --reference="$model" "$1" && chmod --reference="$model" "$1"; }; } &&
        { [ -z "$user" ] || chown -- "$user" "$1"; } &&
        { [ -z "$group" ] || chgrp -- "$group" "$1"; } &&
        { [ -z "$mode" ] || [ "$(stat -c %a "$1")" = "$mode" ] || chmod -- "$mode" "$1"; }
}

# A copy does not stand beside its file: programs read some folders as a whole, and an old key is still a secret.
frame_keep() {
    if [ -z "$copy" ]; then
        if [ "$(id -u)" = 0 ]; then copies=/var/backups/hashell; else copies=${HOME-}/.hashell-backups; fi
        copies=${HASHELL_COPIES:-$copies}
        (umask 022 && mkdir -p "${copies%/*}/" && umask 077 && mkdir -p "$copies") || return
        copy=$copies$target
    fi
    (umask 077 && mkdir -p "$(dirname -- "$copy")") && fresh=$(mktemp "$copy.XXXXXX") || return
    if cp -p "$target" "$fresh" && frame_sync "$fresh" && mv -fT "$fresh" "$copy" &&
        frame_sync "$(dirname -- "$copy")"; then
        say kept "$1" "$copy"
    else
        rm -f "$fresh"
        return 1
    fi
}

frame_overwrite() {
    frame_set_rights "$target" && cat "$new" >"$target" && frame_sync "$target"
}
