# shellcheck shell=sh
# What the sh of a login reads. It runs a script in a second sh, with the rights that are asked for, and marks its end.
# printf is part of sh, so the script is in no argument list and in no file.
: "${script?}" "${command?}" "${has_attachment?}" "${rights?}" "${mark?}"

eval "set -- $command"
if [ "$rights" != login ] && [ "$(id -u)" != 0 ]; then
    if refusal=$(LC_ALL=C sudo -n sh -c : 2>&1); then
        set -- sudo -n "$@"
    else
        command -v sudo >/dev/null || refusal='sudo is not installed'
        printf '\n%s no-root %s %s\n' "$mark" "$(id -un)" "$(printf '%s\n' "$refusal" | tail -n 1)"
        [ "$rights" != root ] || exit 1
    fi
fi
{
    printf %s "$script"
    [ -z "$has_attachment" ] || cat <&4
} | "$@"
code=$?
printf '\n%s end %s\n' "$mark" "$code"
printf '\n%s end %s\n' "$mark" "$code" >&2
exit "$code"
