# shellcheck shell=sh
# Stores a file in the folder of the rolling runs, and tells where it is and whose it is.
: "${file?}" "${content?}" "${mode?}" "${home?}"

make_home && decoded "$content" | put -n -m "$mode" "$home/$file" || exit 1
say path "$home/$file"
say uid "$(id -u)"
