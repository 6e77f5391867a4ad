# shellcheck shell=sh
# Tells of the last job of a kind. With $shows, it waits up to 15 s for the end or for output after $offset.
: "${kind?}" "${shows?}" "${offset?}" "${most?}" "${home?}" "${boot?}"

job=$home/$kind
process=$(cat "$job/process" 2>/dev/null)
size() {
    wc -c 2>/dev/null <"$job/output" || echo 0
}
looks=30
while [ -n "$shows" ] && [ $looks -gt 0 ] && [ "$(size)" -le "$offset" ] && is_alive "$process"; do
    sleep 0.5
    looks=$((looks - 1))
done

# The process is looked at first: once it has ended, its exit code and all its output are there.
! is_alive "$process" || say pid "${process%%.*}"
for part in name code; do
    [ ! -e "$job/$part" ] || say $part "$(cat "$job/$part")"
done
say began "${process#*.*.}"
say path "$job/output"
[ -z "$shows" ] || tail -c +$((offset + 1)) "$job/output" | head -c "$most" | say_input output
say boot "$boot"
