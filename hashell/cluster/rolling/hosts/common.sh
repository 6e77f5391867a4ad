# shellcheck shell=sh
# What stands before each script of this folder. A run may update hashell, and other releases then go on with it: the
# files in $home have to stay as they are.
: "${system_folder?}" "${after_boot_unit?}"

if [ "$(id -u)" = 0 ] || [ -w "$system_folder" ]; then home=$system_folder; else home=$HOME/.hashell-rolling; fi

make_home() {
    # shellcheck disable=SC2174 # Only the last folder is private.
    mkdir -p "${home%/*}" && mkdir -p -m 700 "$home"
}

remove_after_boot_unit() {
    as_root systemctl -q disable "$after_boot_unit" 2>/dev/null
    as_root rm -f "/etc/systemd/system/$after_boot_unit"
}
