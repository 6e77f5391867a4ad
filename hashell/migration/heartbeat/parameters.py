"""Heartbeat's resource scripts and stonith devices, with the parameter name of each positional argument."""

from __future__ import annotations

from types import MappingProxyType
from typing import Final


TWINS: Final = MappingProxyType(
    {
        "AudibleAlarm": ("nodelist",),
        "Delay": ("startdelay", "stopdelay", "mondelay"),
        "Filesystem": ("device", "directory", "fstype", "options"),
        "ICP": ("driveid", "device"),
        "IPsrcaddr": ("ipaddress",),
        "LVM": ("volgrpname",),
        "LinuxSCSI": ("scsi",),
        "MailTo": ("email", "subject"),
        "Raid1": ("raidconf", "raiddev"),
        "SendArp": ("ip", "nic"),
        "ServeRAID": ("serveraid", "mergegroup"),
        "WAS": ("config", "port"),
        "WinPopup": ("hostfile",),
        "Xinetd": ("service",),
        "apache": ("configfile",),
        "db2": ("instance",),
        "portblock": ("protocol", "portno", "action"),
    }
)
"""Scripts in resource.d that only call the OCF agent of the same name."""

FOR_MONITORS: Final = MappingProxyType({"Delay": {"mondelay": "0"}})
"""Values that an agent needs here, because Heartbeat never called its monitor. That of Delay would sleep for 30 s."""

ADDRESS_SCRIPTS: Final = frozenset({"IPaddr", "IPaddr2", "IPv6addr"})
"""Scripts with a single argument ADDRESS/MASK/INTERFACE/BROADCAST. All become ocf:hashell:Address."""

SLOW: Final = frozenset({"Filesystem", "LVM", "Raid1", "db2", "apache"})
"""Agents that need longer timeouts."""

STONITH_PARAMETERS: Final = MappingProxyType(
    {
        "apcmaster": ("ipaddr", "login", "password"),
        "apcsmart": ("ttydev", "hostlist"),
        "baytech": ("ipaddr", "login", "password"),
        "external/ipmi": ("hostname", "ipaddr", "userid", "passwd", "interface"),
        "external/libvirt": ("hostlist", "hypervisor_uri", "reboot_method"),
        "external/riloe": ("hostlist", "ilo_hostname", "ilo_user", "ilo_password"),
        "external/ssh": ("hostlist",),
        "external/xen0": ("hostlist", "dom0"),
        "meatware": ("hostlist",),
        "null": ("hostlist",),
        "rps10": ("serial_to_targets",),
        "ssh": ("hostlist",),
        "wti_nps": ("ipaddr", "password"),
    }
)
"""The parameters of cluster-glue's stonith devices, in the order of ha.cf."""

TESTING_DEVICES: Final = frozenset({"null", "ssh", "external/ssh"})
"""Devices that cannot guarantee that a node is off."""
