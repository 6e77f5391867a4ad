# shellcheck shell=sh
# Tells the addresses and the routes of a machine.

{ ip -o address show; ip -4 route show; ip -6 route show; } 2>/dev/null | say_input networks
