# shellcheck shell=sh
# The environment and the functions of every script. Names that begin with frame_ belong to this file.
: "${frame_mark?}" "${frame_programs?}"

set --
frame_path=$PATH
frame_locale=${LC_ALL-}
export PATH="$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:$frame_programs" LC_ALL=C

# restore_environment: go back to the PATH and locale of the login, for a command of the user. Use it in a subshell.
restore_environment() {
    PATH=$frame_path
    if [ -n "$frame_locale" ]; then LC_ALL=$frame_locale; else unset LC_ALL; fi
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
