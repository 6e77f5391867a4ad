# shellcheck shell=sh
# Prints the version of the hashell that scripts find.
hashell --version
