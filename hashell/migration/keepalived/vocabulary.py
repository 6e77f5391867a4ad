"""The words of keepalived.conf that are not carried over: which have no effect here, and which need a notice."""

from __future__ import annotations

import re
from typing import Final

from hashell.migration.account import Fate
from hashell.migration.keepalived.checks import Kind
from hashell.migration.keepalived.scripts import NOTIFIES
from hashell.migration.keepalived.syntax import Statement


_MAIL: Final = "the cluster sends no mail; for that, add an alert with a mail program, or the resource MailTo"
_ON_INTERFACE: Final = (
    "the address is added to the interface itself, so clients see another hardware address after a move"
)
_OF_SYSTEM: Final = "this belongs in the network configuration of the system"
_BALANCING: Final = (
    "load balancing is not imported, and ends with keepalived. To keep it, do not disable keepalived:"
    " restart it with -C and a file of these blocks alone"
)
_NOT_CALLED: Final = "the script is not called; an alert is notified of every change"
_LIMITS: Final = "vrrp_(garp|gna)_interval|garp_group"

_NO_EFFECT: Final = {
    "hashelld sends no VRRP packets": (
        "virtual_router_id|(vrrp_)?(version|skip_check_adv_addr|check_unicast_src)"
        "|vrrp_strict|strict_mode|(vrrp_)?(lower_prio_no|higher_prio_send)_advert|native_ipv6|vrrp_mcast_group[46]"
        "|mcast_dst_ip|unicast_(ttl|fault_no_peer)|old_unicast_checksum|v3_checksum_as_v2|vmac_xmit_base|accept"
        "|kernel_rx_buf_size|vrrp_rx_bufs_\\w+|log_unknown_vrids|disable_local_igmp|vmac_(addr_)?prefix"
    ),
    "the nodes get a new key": "authentication",
    "each start announces an address": "(vrrp_)?garp_(master|lower_prio)_\\w+|vrrp_min_garp",
    "it concerns keepalived's own processes": (
        "router_id|lvs_id|instance|debug|use_pid_dir|child_wait_time|(\\w+_)?process_names?|(max|min)_auto_priority\\w*"
        "|(vrrp|checker|bfd)_(priority|no_swap|rt_priority|cpu_affinity|rlimit_rtt?ime)|\\w+_rcv_bufs(_force)?"
        "|random_seed|reload_\\w+|include_check|config_save_dir|tmp_config_directory|data_use_instance"
        "|linkbeat_(use_polling|interfaces)|dynamic_interfaces|default_interface"
    ),
    "keepalived's firewall rules are not needed": "vrrp_ip(tables|sets)|nftables\\w*|namespace_with_ipsets",
}
_NOTICES: Final = {
    _MAIL: "smtp_\\w+|notification_email(_from)?|no_email_faults|no_checker_emails",
    _ON_INTERFACE: "use_vmac(_addr)?|use_ipvlan",
    _OF_SYSTEM: "static_(routes|ipaddress|rules)|virtual_rules|track_group|promote_secondaries|vrf",
    _BALANCING: "virtual_server(_group)?|SSL|lvs_\\w+|rs_init_notifies|checker_log_all_failures",
    _NOT_CALLED: (
        "notify_(master_rx_lower_pri|deleted)|(vrrp_)?notify_(fifo(_script)?|priority_changes)|fifo_write_\\w+"
    ),
    "the script is not called; let systemd run it": "(startup|shutdown)_script(_timeout)?",
    "the daemon runs in the namespace in which it is started": "net_namespace(_ipvs)?",
    "there is no SNMP or D-Bus here: use hashell check": "enable_(snmp\\w*|traps|dbus)|snmp_\\w+|dbus_\\w+",
    "the node accepts packets for the address; use a firewall to drop them": "no_accept",
    "a node takes part as soon as it has joined the cluster": "vrrp_startup_delay",
    "hashelld has no BFD": "bfd_instance",
    "a script runs as root even if others can change it: check its owner and folders": "enable_script_security",
    "each address announces itself, without a common limit: raise arp_interval if a switch needs one": _LIMITS,
    "only the addresses are announced: arp_count_refresh repeats that": "(vrrp_)?garp_extra_if\\w*",
}
_SERVING: Final = ("vrrp_instance", "virtual_ipaddress", "virtual_ipaddress_excluded")
_PROTECTING: Final = (*(kind.value for kind in Kind), *NOTIFIES)


def account_for_the_rest(top: Statement) -> None:
    """Mark what the importer has not read. The account itself names the words that are not known here either."""
    _lose_unread(top, _SERVING)  # First: a block that is not closed may have swallowed them.
    for block in top.all("vrrp_instance", "vrrp_sync_group"):
        _lose_unread(block, _PROTECTING)
    for block in (top, *top.all("global_defs", "vrrp_instance", "vrrp_sync_group")):
        for line in block.inner:
            if line.entry.fate is Fate.UNREAD:
                _mark(line)
    _lose_unread(top, _PROTECTING)


def _lose_unread(top: Statement, keys: tuple[str, ...]) -> None:
    for line in top.walk():
        if line.key in keys and all(entry.fate is Fate.UNREAD for entry in line.entry.walk()):
            line.entry.lose("it is not read in this place or form, so it is lost: look at the braces around it")


def _mark(line: Statement) -> None:
    if line.key == "track_bfd":
        line.entry.lose("hashelld has no BFD, so this check is lost; a vrrp_script that pings the peer can replace it")
    if re.fullmatch(_LIMITS, line.key) and line.value == "0":
        line.entry.ignore("this is the default")
        return
    for reason, words in _NO_EFFECT.items():
        if re.fullmatch(words, line.key):
            line.entry.ignore(reason, whole=True)
            return
    for text, words in _NOTICES.items():
        if re.fullmatch(words, line.key):
            name = f"{line.key} {line.value}: " if line.key.startswith("virtual_server") else ""
            line.entry.notice(f"{name}{text}", whole=True)
            return
