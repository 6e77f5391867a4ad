# shellcheck shell=sh
# Has the hashell of a node validate resources and look at their files. Parameters may be passwords, so it reads them.
: "${option?}" "${request?}" "${limit_s?}"

unset HASHELL_HOST
command -v hashell >/dev/null || fail "hashell is not installed there"
cd / || exit
decoded "$request" | timeout "$limit_s" hashell "$option"
code=$?
[ "$code" != 124 ] || fail "it took longer than $limit_s s; a file system may hang, or a listed directory is too large"
exit "$code"
