# shellcheck shell=sh
# Tells a file; or, with a pattern, the files that fit it in a folder.
: "${place?}" "${pattern?}"

IFS=
# shellcheck disable=SC2086 # The pattern is to be expanded, and IFS keeps it in one piece.
if [ -z "$pattern" ]; then set -- "$place"; else set -- "${place%/}"/$pattern; fi
for path; do
    [ -f "$path" ] || continue
    # shellcheck disable=SC2094 # say_input only tells the name.
    say_input file "$path" "$(stat -L -c %a "$path")" <"$path" || exit
done
