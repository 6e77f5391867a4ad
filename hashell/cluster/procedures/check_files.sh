# shellcheck shell=sh
# Ends with this code if the daemon would refuse to start because of its files. Only root is sure to be able to read them.
: "${config?}" "${code?}"

if [ "$(id -u)" = 0 ] && [ -e "$config" ]; then
    HASHELL_CONFIG_EXIT_CODE=$code hashelld check "$config"
fi
