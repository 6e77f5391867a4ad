"""What the walk types. Each command has a line here, or a reason why it has none."""

from __future__ import annotations


READING = """
status
status full
check
completion bash
describe web0
describe node1
events
metrics
pcs status
pcs resource config
schema
simulate
simulate --node-fail node1
verify
version
help
help resource stop
ls
cd resource
up
quit
resource constraints site0
resource failcount web0 show
resource locate web0
resource operations
resource scores
resource secret fence-node1 check
resource status
resource tree
resource why web0
resource why spare0
node fence-history
node server
node show
constraint list
stonith config
stonith describe fence_dummy
stonith history
stonith list
stonith status
configure diff
configure get-property stonith-enabled
configure graph graph.dot dot
configure preview
configure show
configure show web0
configure show xml
configure validate-all web0
configure verify
cluster health
cluster links
cluster quorum
cluster readiness
cluster status
cluster ticket
cluster wait_for_startup
cib diff trial
cib list
cib preview trial
history diff -1
history events
history exclude monitor
history failures
history fencings
history info
history latest
history limit 2h
history log
history node node1
history outages
history resource job0
history show -1
history splits
history transition
history transitions
ra classes
ra info ocf:hashell:Dummy
ra list ocf
ra providers Dummy
ra validate ocf:hashell:Dummy
script list
script show virtual-ip
tools list
options show
--json status
--json configure show
"""
PREVIEWED = """
acknowledge
apply all.crm
apply more.crm
failback
undo
resource ban site0 node1
resource cleanup
resource clear batch0
resource create new ocf:hashell:Dummy
resource delete spare0 --cascade
resource demote db0-ha
resource failback batch0
resource maintenance site0 on
resource manage site0
resource meta web0 set resource-stickiness 100
resource move site0 node2
resource param web0 set state web0.state
resource promote db0-ha
resource refresh
resource restart web0
resource stop site0
resource trace web0
resource unmanage site0
resource untrace web0
resource update web0 op monitor interval=30s
resource utilization web0 set memory 512
node attribute node1 set rack 8
node fence node3
node maintenance node1
node online node1
node power node3 off
node ready node1
node standby node1
node status-attr node1 set pingd 100
node utilization node1 set memory 4096
constraint colocation add spare0 with job0
constraint delete site0-home
constraint location job0 prefers node2=100
constraint order job0 then spare0
constraint ticket add site-a job0 loss-policy=stop
stonith cleanup
stonith create fence-all fence_dummy pcmk_host_list=node1
stonith delete fence-node1
stonith disable fence-node1
stonith enable fence-node1
stonith fence node3
stonith level add 1 node2 fence-node2
stonith update fence-node1 delay=1
configure acl_group staff operator
configure acl_target anna operator
configure alert mail /bin/true
configure apply more.crm
configure clone spares spare0
configure colocation together inf: spare0 job0
configure default-timeouts web0
configure delete spare0 --cascade
--force configure erase
configure fencing_topology node1: fence-node1
configure filter 'sed s/threshold=3/threshold=4/'
configure group pair spare0
configure load update more.crm
configure load replace all.crm
configure location there job0 100: node2
configure modgroup site0 add spare0
configure monitor web0 10s:20s
--force configure ms spares spare0
configure node node1 attributes rack=9
configure op_defaults timeout=60s
configure order first Mandatory: job0 spare0
configure primitive new ocf:hashell:Dummy
--force configure promotable spares spare0
configure property batch-limit=50
configure rename spare0 reserve
configure revert -1
configure role reader read cib
configure rollback -2
configure rsc_defaults resource-stickiness=100
configure rsc_template other ocf:hashell:Dummy
configure rsc_ticket needs-a site-a: job0
configure rsctest spare0
configure save saved.crm
configure set web0.params.state web0.state
configure tag office: mail0 job0
configure ungroup batch0 --cascade
configure unset job0.state
configure update primitive spare0 ocf:hashell:Dummy
configure upgrade
configure xml '<tag id="t"><obj_ref id="job0"/></tag>'
--force cluster crash-test resource proxy
cib commit trial
cib delete trial
cib export exported.xml
cib import all.xml imported
cib new another
cib reset trial
cib use trial
maintenance action web0 monitor
maintenance off
maintenance on
tools install bin
tools remove bin
options editor nano
options output plain
options pager less
options reset
options save
options set editing vi
options sort-elements on
options user admin
options wait on
"""
"""These get --dry-run."""
CHANGES = (
    "resource stop mail0",
    "resource start mail0",
    "configure\nset spare0.params.state a\ncommit\nunset spare0.state\ncommit\n",
)
"""After all of these, the cluster is as it was before."""
LINES = (
    *READING.strip().splitlines(),
    *(f"--dry-run {line}" for line in PREVIEWED.strip().splitlines()),
    "configure\nset spare0.params.state a\nundo\nredo\nmerge\nrefresh\n",
    "--cib empty.xml --force configure load update first.crm",
    "--cib empty.xml --force -f script",
    *CHANGES,
)

LEFT_OUT = {
    "runs until it is ended; the walk opens its pages": ("web",),
    "runs until it is ended; it shows what `status` shows": ("mon",),
    "starts a cluster of its own": ("demo",),
    "needs a draft that a prompt has left behind": ("configure resume",),
    "needs a terminal; `configure filter` does the same without one": ("configure edit",),
    "needs containers": ("configure bundle",),
    "needs a database": ("resource rebuild", "resource release"),
    "needs a node that is down": ("node clearstate", "node delete", "stonith confirm"),
    "needs a shared disk": ("cluster qdisk", "cluster sbd"),
    "needs the files of another cluster": ("cluster import",),
    "works on the nodes' files, services or journals, mostly through ssh": (
        "cluster add",
        "cluster backup",
        "cluster copy",
        "cluster diff",
        "cluster disable",
        "cluster enable",
        "cluster export",
        "cluster init",
        "cluster join",
        "cluster reconfigure",
        "cluster remove",
        "cluster replace",
        "cluster restart",
        "cluster restore",
        "cluster rolling",
        "cluster run",
        "cluster start",
        "cluster stop",
        "cluster token",
        "report",
        "resource logs",
        "script run",
        "script verify",
        "stonith test",
    ),
}
"""The commands without a line, by reason."""

TABS = {
    "resource st": "start",
    "resource stop we": "web0",
    "node standby no": "node1",
    "resource create new ": "ocf:",
    "resource create new IPa": "IPaddr2",
    "configure primitive new ocf:heartbeat:IP": "IPaddr2",
    "stonith create new fence_ip": "fence_ipmilan",
    "ra info ocf:hashell:": "Dummy",
    "resource create new ocf:hashell:Dummy st": "state",
    "resource param web0 set st": "state",
    "configure show si": "site0",
    "configure property stonith-": "stonith-enabled",
}
"""What is typed before Tab, and a part of the answer."""
FIRST_TAB = "resource stop we"
"""For the first Tab at a resource, bash asks only for names."""

PAGES = """
/
/resource/web0
/resource/site0
/resource/web0/why
/node/node1
/history
/dependencies
/health
/configuration
/add
/add/resource
/add/device
/add/resource/ocf:hashell:Dummy
/add/group
/add/colocation/web0
/edit/web0
/edit/site0
/settings/property
/settings/fencing-levels
/api/v1/status
/api/v1/cib
/api/v1/history
/api/v1/resources/web0/why
/api/v1/health
/api/v1/quorum
"""

CALLS = ("status()", "run('resource locate web0')", "apply(open('all.crm').read(), dry_run=True)")
"""What a program asks of `hashell.connect()`."""
