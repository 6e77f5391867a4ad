"""The topics of `help`: how a task is done, on one screen. The examples use the names of the demo."""

from __future__ import annotations

from typing import Final

import msgspec

from hashell.distributions import customs_of, fitted, how_to_install, package_of


class Topic(msgspec.Struct, frozen=True, kw_only=True):
    """One topic. `steps` are sentences, each followed by the commands that it is about. Show it through `on`."""

    name: str
    summary: str
    synonyms: str
    """Other words that find it, with blanks between them."""
    text: str
    steps: tuple[tuple[str, ...], ...]
    manual: str
    package: str = ""
    """What Debian 13 calls the package of its fence agent. The first step installs it."""

    def on(self, os_release: str) -> Topic:
        """The topic with the packages, commands and paths of a machine with this operating system."""
        steps = tuple(tuple(fitted(line, os_release) for line in step) for step in self.steps)
        first = (self._installation(os_release),) if self.package else ()
        return msgspec.structs.replace(self, text=fitted(self.text, os_release), steps=(*first, *steps), package="")

    def _installation(self, os_release: str) -> tuple[str, ...]:
        customs, name = customs_of(os_release), package_of(os_release, self.package)
        commands = [customs.ca_update] if customs.ca_update and _CA_FILE in self.text else []
        if customs.install and name:
            sentence, commands = "Install the agent", [f"{customs.install} -y {name}", *commands]
        else:
            sentence = f"On each node, {how_to_install(os_release, self.package)}"
            if commands:
                sentence += ". Trust the CA"
        return (sentence, f"cluster run '{' && '.join(commands)}'") if commands else (sentence,)


_CA_FILE: Final = "{system.ca_file}"
_OF_DEVICE: Final = (
    "pcmk_delay_base=node1:15s pcmk_monitor_timeout=60s op monitor interval=60s timeout=60s meta failure-timeout=10min"
)
_DISK: Final = "device=/dev/disk/by-id/wwn-0x6001"
_RACE: Final = "The delay lets node1 win if two nodes fence each other"
_TEST: Final = ("Test it. Only `cluster crash-test fence node2`, a reboot, proves the right to switch", "stonith test")

# fmt: off
DEVICE_TOPICS: Final = {
    "fence_pve": Topic(
        name="proxmox",
        summary="Fence nodes that are guests of Proxmox VE.",
        synonyms="pve",
        text="In Proxmox, give a user VM.Audit and VM.PowerMgmt on the guests. Copy its /etc/pve/pve-root-ca.pem to "
        f"{_CA_FILE} on each node.",
        package="fence-agents-pve",
        steps=(
            (f"Add the device, with the VMID of each node. {_RACE}",
             "stonith create fence-pve fence_pve ip=pve.example.com username=hafence@pve "
             f'password=PASSWORD pve_node_auto=true pcmk_host_map="node1:101;node2:102" {_OF_DEVICE}'),
            _TEST,
            ("Proxmox does not stop a guest that a backup has locked. To cover that, see", "help cluster sbd"),
        ),
        manual="hashell-fencing",
    ),
    "fence_vmware_rest": Topic(
        name="vmware",
        summary="Fence nodes that are guests of VMware vCenter.",
        synonyms="vcenter vsphere esxi",
        text="In vCenter, let a user power the guests off and on. Copy its root certificate, from "
        f"https://VCENTER/certs/download.zip, to {_CA_FILE} on each node.",
        package="fence-agents-vmware-rest",
        steps=(
            (f"Add the device, with the name of each node's guest. {_RACE}",
             "stonith create fence-vmware fence_vmware_rest ip=vcenter.example.com ssl_secure=true "
             f'username=hafence@vsphere.local password=PASSWORD pcmk_host_map="node1:vm1;node2:vm2" {_OF_DEVICE}'),
            _TEST,
        ),
        manual="hashell-fencing",
    ),
    "fence_virsh": Topic(
        name="libvirt",
        summary="Fence nodes that are guests of libvirt (KVM).",
        synonyms="kvm qemu virsh",
        text="On each node, create the key /root/.ssh/fence with ssh-keygen, without a passphrase. Bring it to the "
        "hypervisor with ssh-copy-id -i, and check the fingerprint that ssh shows. Do not migrate these guests.",
        package="fence-agents-virsh",
        steps=(
            (f"Add a device for each hypervisor, with the names of its guests. {_RACE}",
             "stonith create fence-kvm fence_virsh ip=kvm.example.com username=root identity_file=/root/.ssh/fence "
             f'ssh_path="ssh -o BatchMode=yes" pcmk_host_map="node1:vm1;node2:vm2" {_OF_DEVICE}'),
            _TEST,
            ("To run guests as resources instead, with VirtualDomain, see", "help guests"),
        ),
        manual="hashell-fencing",
    ),
    "fence_redfish": Topic(
        name="redfish",
        summary="Fence a server through its board, with Redfish.",
        synonyms="idrac ilo",
        text="Each board needs a user who may switch the power, and a certificate for its name. Copy the "
        f"certificate of their CA to {_CA_FILE} on each node.",
        package="fence-agents-redfish",
        steps=(
            (f"Add the device of node2, and likewise one for each other node. {_RACE}",
             "stonith create fence-node2 fence_redfish ip=node2-bmc.example.com username=hafence "
             f"password=PASSWORD pcmk_host_list=node2 pcmk_reboot_timeout=120s {_OF_DEVICE}"),
            _TEST,
        ),
        manual="hashell-fencing",
    ),
}
"""The topic that has the example for a fence agent. hashell(1) prints these, too."""
TOPICS: Final = (
    Topic(
        name="services",
        summary="Put a service under the control of the cluster.",
        synonyms="resources systemd unit recipe agent create",
        text="A recipe adds the resources of a service. The cluster starts and monitors them.",
        steps=(
            ("See the recipes, and what one of them needs", "script list", "script show service"),
            ("Add a systemd unit with its own address", "script run service id=shop unit=nginx ip=192.0.2.10"),
            ("Or use an agent directly", "ra info ocf:hashell:Dummy", "resource create test ocf:hashell:Dummy"),
            ("Look at it, and delete it", "describe test", "resource delete test"),
            ("For other kinds of services, see", "help disks", "help containers", "help guests", "help cron",
             "help servers"),
        ),
        manual="hashell-services",
    ),
    Topic(
        name="containers",
        summary="Run a Docker or Podman container, or Compose.",
        synonyms="docker podman compose docker-compose",
        text="Only the cluster may start a container, so give it no restart policy. Every node needs the image, and "
        "the data belongs on a shared or replicated disk.",
        steps=(
            ("Add a container; ocf:heartbeat:podman takes the same parameters",
             'resource create shop ocf:heartbeat:docker image=nginx:1.26 run_opts="-p 8080:80" '
             "op start timeout=90s op stop timeout=90s op monitor interval=30s timeout=30s"),
            ("For Compose, write a unit that stays in the foreground, with `docker compose up "
             "--abort-on-container-exit`. After `up -d`, nobody would notice that a container has died. Add the unit",
             "script run service id=wiki unit=wiki ip=192.0.2.10"),
        ),
        manual="hashell-services",
    ),
    Topic(
        name="guests",
        summary="Run a virtual machine, and move it by live migration.",
        synonyms="vm virtual-machine virtualdomain live-migration libvirt-guests",
        text="Configure fencing first. Every node needs the guest's XML file and disks under the same paths. Before "
        "any guest runs, disable libvirt-guests.service and the guest's autostart.",
        steps=(
            ("Add the guest. For live migration, root needs ssh between the nodes",
             "resource create vm1 ocf:heartbeat:VirtualDomain config=/etc/guests/vm1.xml hypervisor=qemu:///system "
             "migration_transport=ssh meta allow-migrate=true op start timeout=90s op stop timeout=180s "
             "op migrate_to timeout=300s op migrate_from timeout=60s op monitor interval=30s timeout=30s"),
            ("Migrate it", "resource move vm1 node2"),
            ("To fence nodes that are guests themselves, see", "help libvirt", "help proxmox", "help vmware"),
        ),
        manual="hashell-services",
    ),
    Topic(
        name="cron",
        summary="Run a scheduled job on one node only.",
        synonyms="crontab cronjob cron-job timers systemd-timer job",
        text="Write the job as a systemd timer and service on every node. Keep "
        "Persistent=false, or a move repeats the job.",
        steps=(
            ("Add the timer to the group of the service", "resource create backup systemd:backup.timer --group apps"),
            ("Or let the cluster link a crontab into /etc/cron.d",
             "resource create jobs ocf:heartbeat:symlink link=/etc/cron.d/shop target=/etc/shop/crontab --group apps"),
            ("For the cluster's own timers, such as deadtime, see", "help cluster reconfigure"),
        ),
        manual="hashell-services",
    ),
    Topic(
        name="disks",
        summary="Run a service on a shared disk, also with LVM.",
        synonyms="shared-disk lvm volume-group bind-mount",
        text="Configure fencing first. Stop the unit on all nodes, and move its data to the disk.",
        steps=(
            ("Add the disk, an address and the unit as one group",
             f"script run shared-disk id=shop {_DISK} directory=/var/lib/mysql ip=192.0.2.10 unit=mariadb"),
            ("Add a bind mount or another unit with --group, so that it starts only there",
             "resource create mail systemd:postfix --group shop"),
            ("With LVM, this agent comes first in the group; the manual has all steps",
             "ra info ocf:heartbeat:LVM-activate"),
        ),
        manual="hashell-services",
    ),
    Topic(
        name="servers",
        summary="Find the agent for Samba, MySQL, DHCP, routes, VLANs.",
        synonyms="samba smb cifs mysql mariadb dhcp dhcpd route gateway vlan",
        text="Most servers only need their systemd unit, in a group after their disk and address. The agents below "
        "come with {package resource-agents}.",
        steps=(
            ("Samba: set sync always = yes in smb.conf, or a power cut loses files that clients have closed. Put "
             "the shares, `private dir` and `state directory` on a shared disk, and add it",
             f"script run shared-disk id=files {_DISK} directory=/srv/files ip=192.0.2.10 "
             "unit={system.samba_unit}"),
            ("MySQL or MariaDB: replicate with Galera, or run one server on a shared disk", "script show galera",
             "help disks"),
            ("A DHCP server", "ra info ocf:heartbeat:dhcpd"),
            ("A route, or a VLAN interface", "ra info ocf:heartbeat:Route", "ra info ocf:heartbeat:iface-vlan"),
        ),
        manual="hashell-services",
    ),
    Topic(
        name="addresses",
        summary="Add an IP address that moves with a service.",
        synonyms="ip vip floating-ip floating-address ip-address change-ip change-ip-address change-address",
        text="A floating address is a resource. It is on one node at a time, and clients use it to reach the service.",
        steps=(
            ("Add an address by itself", "script run virtual-ip id=web-ip ip=192.0.2.10"),
            ("Or add one to the group of a service", "resource create apps-ip Address ip=192.0.2.12 --group apps"),
            ("Change an address", "resource update web-ip ip=192.0.2.11"),
            ("Change the address of a node itself", "cluster reconfigure --address node2=10.0.0.12"),
        ),
        manual="hashell-addresses",
    ),
    Topic(
        name="constraints",
        summary="Control where resources run, and in which order.",
        synonyms="placement prefer preference dependency dependencies affinity score location colocation order",
        text="A resource runs on the node with the highest score. inf means always, and -inf never. Stickiness is a "
        "score for staying, so a preference alone may not move a running resource; `failback` does.",
        steps=(
            ("Prefer one node, and forbid another", "constraint location web prefers node2=100",
             "constraint location web avoids node3"),
            ("Run web where apps runs, and start apps first", "constraint colocation add web with apps",
             "constraint order apps then web"),
            ("See the constraints, the scores, and what depends on what", "constraint", "resource why web",
             "resource tree"),
            ("Delete a constraint", "constraint delete order-apps-web-mandatory"),
        ),
        manual="hashell-constraints",
    ),
    Topic(
        name="rules",
        summary="Let a constraint depend on node attributes or the time.",
        synonyms="expression condition date schedule",
        text="A rule gives its score to every node for which its condition holds. Compare with eq, ne, lt, lte, gt "
        "or gte, test with defined or not_defined, and join conditions with `and` or `or`.",
        steps=(
            ("Prefer the nodes that have an attribute", "node attribute node2 set rack b",
             "constraint location web rule score=50 rack eq b"),
            ("Avoid these nodes until a date",
             "constraint location web rule score=-INFINITY rack eq b and date lt 2040-01-01"),
            ("Avoid them from 09:00 to 17:00 (hashelld uses UTC)",
             "constraint location web rule score=-INFINITY rack eq b and date-spec hours=9-16"),
            ("See what the rules add up to", "resource why web"),
        ),
        manual="hashell-configure",
    ),
    Topic(
        name="fencing",
        summary="Add a fencing device, test it, and fence a node.",
        synonyms="stonith fence ipmi sbd watchdog split-brain unsafe hypervisor",
        text="Fencing (STONITH) powers a lost node off before others take over, so that nothing runs twice. "
        "In the demo, `demo fencing on` adds a device.",
        steps=(
            ("With IPMI, a recipe adds the device of each node",
             "script run ipmi-fencing node=node2 ip=192.0.2.102 user=ha password=PASSWORD"),
            ("Others need `stonith create` (without a device: `help cluster sbd`). See",
             *(f"help {one.name}" for one in DEVICE_TOPICS.values())),
            ("Test the devices; only a crash test proves their right to switch", "stonith test"),
            ("Switch fencing on", "configure property stonith-enabled=true"),
            ("Fence a node, and see how that went", "node fence node2", "stonith history"),
            ("Only if no device works, and you know that the node is off", "node fence node2 --confirm"),
        ),
        manual="hashell-fencing",
    ),
    *DEVICE_TOPICS.values(),
    Topic(
        name="quorum",
        summary="See which nodes may act when others are lost.",
        synonyms="vote majority arbiter tie-breaker witness qdevice two-node partition",
        text="Nodes that see each other have quorum if they have more than half of the votes. By default, nodes "
        "without quorum stop their resources. Two nodes need fencing or a third vote to take over safely.",
        steps=(
            ("See the votes", "cluster quorum"),
            ("See which losses the services would survive", "cluster readiness"),
            ("To add an arbiter or a quorum disk, or to start without quorum, see", "help cluster quorum"),
            ("To choose what nodes without quorum do, see", "help no-quorum-policy"),
        ),
        manual="hashell-quorum",
    ),
    Topic(
        name="failures",
        summary="Find out why a resource is down, and bring it back.",
        synonyms="failed troubleshooting problem error debug logs down broken",
        text="By default the cluster restarts a failed resource. After a failed start, or too many failures, it avoids "
        "that node until the failures are cleared.",
        steps=(
            ("See all problems", "status full"),
            ("See why a resource is where it is, and what it has printed", "describe web", "resource logs web"),
            ("See what happened, and who changed what", "history resource web", "history log"),
            ("When you have fixed the cause, let the cluster try again", "resource cleanup web"),
            ("To collect the logs of all nodes, see", "help report"),
        ),
        manual="hashell-troubleshooting",
    ),
    Topic(
        name="failback",
        summary="Bring resources home after a failover.",
        synonyms="failover home stickiness sticky switchover",
        text="When a node is lost, its resources start on others. When it returns, stickiness keeps them where they "
        "are, because a move interrupts them again.",
        steps=(
            ("See what the loss of a node would do", "simulate --node-fail node1"),
            ("See what is away from home, then move it back", "failback --dry-run", "failback"),
            ("Fail back automatically at night", "resource failback web auto --between 02:00 04:00"),
            ("Move a resource to any node", "resource move web node2"),
        ),
        manual="hashell-concepts",
    ),
    Topic(
        name="patching",
        summary="Update and reboot nodes while the services run.",
        synonyms="reboot upgrade update kernel rolling drain",
        text="Each node in turn hands its resources to the others, is patched, and comes back. A service is "
        "interrupted while it moves.",
        steps=(
            ("See the order of the nodes and what would move, then do it",
             "cluster rolling --reboot '{system.upgrade}' --dry-run",
             "cluster rolling --reboot '{system.upgrade}'"),
            ("Or by hand: empty one node", "node standby node1 --wait"),
            ("Patch it, then bring it and its resources back", "node online node1", "failback"),
        ),
        manual="hashell-maintenance",
    ),
    Topic(
        name="maintenance",
        summary="Work on a service while the cluster leaves it alone.",
        synonyms="unmanaged hands-off freeze pause",
        text="In maintenance, resources keep running, but are not started, stopped or monitored.",
        steps=(
            ("Begin and end it for a resource; without a name, for the whole cluster", "maintenance on web",
             "maintenance off web"),
            ("To work on a machine, move its resources away instead", "node standby node1", "node online node1"),
        ),
        manual="hashell-maintenance",
    ),
    Topic(
        name="drafts",
        summary="Make several changes, look at them, and commit once.",
        synonyms="change configuration transaction",
        text="At the top, a command changes the cluster at once. In the level configure, changes go into a draft, "
        "and the cluster gets them at the commit.",
        steps=(
            ("Enter the level, and change something", "configure", "set web.meta.priority 10"),
            ("See the difference, and what the cluster would do", "diff", "preview"),
            ("Commit the draft (or drop it: discard), and leave the level", "commit", "up"),
        ),
        manual="hashell-tour",
    ),
    Topic(
        name="undo",
        summary="Undo a change.",
        synonyms="take-back mistake revert rollback",
        text="Inside the configure level, `undo` reverses the last change to the draft instead.",
        steps=(
            ("Undo your last command, after a preview", "undo"),
            ("List all changes, and undo one by its version; -1 is the newest", "history log", "undo -1"),
            ("Go back to a whole earlier version; -2 is the one before this", "configure rollback -2"),
        ),
        manual="hashell",
    ),
    Topic(
        name="setup",
        summary="Create a cluster, or convert an existing one.",
        synonyms="installation bootstrap getting-started tutorial",
        text="Install hashell on every node first. One node can then set up the others by ssh.",
        steps=(
            ("Practise on this machine, without root", "demo"),
            ("Create a cluster; it asks for what it needs", "cluster init"),
            ("Or see how a running Pacemaker cluster would be moved", "cluster import pacemaker --dry-run"),
            ("Add fencing and services", "help fencing", "help services"),
            ("See what is still missing", "cluster health"),
        ),
        manual="hashell-guide",
    ),
    Topic(
        name="renaming",
        summary="Rename a resource, a node, or a node's machine.",
        synonyms="rename-node hostname node-name",
        text="If only the machine needs a new host name, first put the node's name under [node] in its hashelld.toml. "
        "The node itself gets a new name by leaving the cluster and joining it again; the manual has all steps.",
        steps=(
            ("Rename a resource; this restarts it", "configure rename web www"),
            ("Remove a node with its constraints and fencing, and add it under its new name",
             "cluster remove node3 --cascade", "cluster add berlin=10.0.0.3 --ssh"),
        ),
        manual="hashell-nodes",
    ),
    Topic(
        name="security",
        summary="Limit users, audit changes, and replace the key.",
        synonyms="read-only read-only-user audit audit-log rotate-key replace-key new-key cluster-key",
        text="For read-only access, add a user to the Unix group hashell-monitor on each node. Root and the group "
        "haclient may do everything, unless ACLs are enabled.",
        steps=(
            ("To let a user change only some things, see", "help configure role"),
            ("Audit who has changed what, and when", "history log"),
            ("Replace the cluster's key while the services run", "cluster reconfigure --new-key"),
        ),
        manual="hashell-security",
    ),
    Topic(
        name="uninstall",
        summary="Take a service, a node or hashell itself away.",
        synonyms="remove-hashell purge decommission",
        text="Remove the package last, on one node at a time. That stops the resources that the cluster still manages.",
        steps=(
            ("Let a service leave the cluster and keep running", "resource delete web --keep-running"),
            ("Take a node out of the cluster", "cluster remove node3"),
            ("For the programs of `tools install`, see", "help tools remove"),
        ),
        manual="hashell-install",
    ),
    Topic(
        name="tab",
        summary="Complete commands with Tab in bash, zsh or fish.",
        synonyms="bash zsh fish autocomplete",
        text="In bash, type `source <(hashell completion bash)`, or add it to ~/.bashrc.",
        steps=(("See the lines for zsh and fish", "help completion"),),
        manual="hashell-install",
    ),
    Topic(
        name="scripting",
        summary="Use hashell in scripts and from other programs.",
        synonyms="automation automate json ansible batch exit-code exit-status",
        text="Commands also work after `hashell` in a system shell. Exit codes: 0 done, 1 refused or failed, 2 wrong "
        "command line, 3 no cluster answers, 4 timed out or unknown.",
        steps=(
            ("Get data instead of text", "status --json", "resource meta web show priority --value"),
            ("Ask no questions, and wait until it is done", "resource stop web --yes --wait"),
            ("Keep the configuration in a file; see what it would change, and apply it", "configure save cluster.crm",
             "apply cluster.crm --dry-run", "apply cluster.crm"),
        ),
        manual="hashell-automation",
    ),
)
# fmt: on


def topic_of(word: str) -> Topic | None:
    """The topic with this name or synonym, in any of its forms: `patch`, `patches`, `fail over`."""
    wanted = stem(word)
    return next((one for one in TOPICS if wanted in map(stem, (one.name, *one.synonyms.split()))), None)


def stem(word: str) -> str:
    """What the forms of an English word have in common: `fenc` for fence, fences, fenced and fencing."""
    word = word.lower().replace("-", "").replace(" ", "")
    if len(word) > 2 and not word.endswith("ss"):
        word = word.removesuffix("s")
    for ending in ("ing", "ed", "ie", "e", "y"):
        if word.endswith(ending) and len(word) > len(ending) + 2:
            return word.removesuffix(ending)
    return word
