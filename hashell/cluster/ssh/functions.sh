# shellcheck shell=sh
# The environment and the functions of every script. Names that begin with frame_ belong to this file.
: "${frame_mark?}" "${frame_programs?}"

set --
frame_path=$PATH
frame_locale=${LC_ALL-}
export PATH="$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:$frame_programs" LC_ALL=C

# restore_environment: go back to the PATH and locale of the login, for a command of the user. Use it in a subshell.
# Root's login has /usr/local on its PATH, but the secure_path of Red Hat's sudo has not.
restore_environment() {
    PATH=$frame_path
    for frame_folder in ${SUDO_UID:+/usr/local/sbin /usr/local/bin}; do
        case :$PATH: in *":$frame_folder:"*) ;; *) PATH=$PATH:$frame_folder ;; esac
    done
    if [ -n "$frame_locale" ]; then LC_ALL=$frame_locale; else unset LC_ALL; fi
}

# exec_in_login_shell LINE: end with a line of the user, in a new shell of the login. That reads its start-up files and
# greets again, so the answer begins anew after them. bash reads .bashrc only as the first shell of a login.
exec_in_login_shell() {
    restore_environment
    frame_line="echo; echo $frame_mark begin"
    frame_line="/bin/sh -c '$frame_line; exec >&2; $frame_line'; $1"
    case ${SHELL:=/bin/sh} in *csh | */fish) ;; *) frame_line="trap - EXIT; $frame_line" ;; esac
    SHLVL=0 exec "$SHELL" -c "$frame_line"
}

# fail TEXT: end the script with an error.
fail() {
    printf '%s\n' "$*" >&2
    exit 1
}

# as_root COMMAND...: for single commands of a script that runs with the rights of the login.
as_root() {
    if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi
}

# decoded VALUE: print a value that was given as bytes.
decoded() {
    printf %s "$1" | base64 -d
}

# attached: print what `Runner.send` has attached to the script.
attached() {
    cat <&4
}

# say NAME [VALUE...]: add a fact to the answer. It goes to standard output, so do not redirect that.
say() {
    frame_fact "$@"
    echo
}

# say_input NAME [VALUE...]: the same, with standard input as the last value. That may be binary.
say_input() {
    frame_fact "$@"
    printf ' :'
    base64 | tr -d '\n'
    echo
}

frame_fact() {
    printf '\n%s fact %s' "$frame_mark" "$1"
    shift
    for frame_value; do
        case $frame_value in
            *[!A-Za-z0-9_./:@=+-]*) printf ' :%s' "$(printf %s "$frame_value" | base64 | tr -d '\n')" ;;
            *) printf ' =%s' "$frame_value" ;;
        esac
    done
}
