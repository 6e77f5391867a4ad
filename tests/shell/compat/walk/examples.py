"""A line for each command of each program, on the cluster of `scene`. `$` stands for the program."""

from __future__ import annotations

from tests.shell.compat.walk.walk import Examples


_OUTPUT = {"format": "xml", "output": "{files}/out"}
_NODES = {"node": "n2 | n3", "lifetime": "reboot", "update": "5"}
_FENCED = "stonith_admin --reboot n3; later"
_COPIES = "cibadmin -Q > old; crm_attribute -n a -v 1; cibadmin -Q > new; crm_attribute -n a -v 2; cibadmin -Q > last"
_WISH = '<rsc_location id="{}" rsc="told" node="n2" score="{}"/>'
_REMOTE = '<primitive id="{}" class="ocf" provider="pacemaker" type="remote"/>'
_PATCH = '<diff format="2"><change operation="create" path="/cib/configuration/{}">{}</change></diff>'


_TICKETS = (
    'echo <cib><configuration><resources><primitive id="web" class="lsb" type="web"/></resources><constraints>'
    '<rsc_ticket id="needs" rsc="web" ticket="a"/></constraints></configuration><status><tickets>'
    '<ticket_state id="a" granted="true"/><ticket_state id="b" standby="true"/></tickets></status></cib> > t; '
    "CIB_file=t"
)
_OTHER = '<diff format="2"/>'


def _cibadmin(command: str, text: str, *more: str) -> str:
    """Lines that give this XML in a file and as text. `more` are the ends of other lines."""
    in_file = f"echo {text} > first; echo {_OTHER} > second; $ {command} -x {{files}}/first"
    return " | ".join([in_file, f"$ {command} -X '{text}'", *(f"$ {command} {line}" for line in more)])


def _ticket_changes(command: str) -> str:
    ends = ("-t a", "-t b -f", "-t a -f", "-t a -S granted -v no", "-t a -f -S color")
    return " | ".join(f"{_TICKETS} $ --{command} {end}" for end in ends)


_GONE = '<rsc_location id="told-not-here"/>'
_CHANGED = _WISH.format("told-not-here", 1)
_MADE = _WISH.format("new", 1)

EXAMPLES = {
    "cibadmin": Examples(
        {
            "query": "$ -Q | $ -Q -A //op",
            "empty": "$ --empty pacemaker-3.5",
            "create": _cibadmin("-C -o constraints", _MADE, f"-o resources -X '{_REMOTE.format('far')}'"),
            "modify": _cibadmin("-M", _CHANGED, f"-X '{_REMOTE.format('idle')}'", f"-o constraints -X '{_MADE}'"),
            "replace": _cibadmin("-R", _CHANGED, f"-X '{_REMOTE.format('idle')}'"),
            "patch": _cibadmin(
                "-P", _PATCH.format("constraints", _MADE), f"-X '{_PATCH.format('resources', _REMOTE.format('far'))}'"
            ),
            "delete": _cibadmin("-D", _GONE),
            "delete-all": _cibadmin("-d", _GONE),
        },
        {"file": "{files}/second", "text": f"'{_OTHER}'", "scope": "nodes", "xpath": "//rsc_colocation"},
    ),
    "crm_ticket": Examples(
        {name: f"{_TICKETS} $ --{name}" for name in ("info", "details", "raw", "constraints")}
        | {"cleanup": f"{_TICKETS} $ -C -t a"}
        | {name: _ticket_changes(name) for name in ("grant", "revoke", "standby", "activate")}
        | {"xml": f"{_TICKETS} $ -q", "get": f"{_TICKETS} $ -G standby -t a"}
        | {"set": " | ".join(f"{_TICKETS} $ -S {end}" for end in ("granted -v no -t a", "x -v 1 -t b", "x -t b"))}
        | {"delete": f"{_TICKETS} $ -D granted -t a"},
        {"ticket": "b", "set": "color -v red", "value": "red", "delete": "standby | granted"},
    ),
    "crm_rule": Examples(
        {"check": "$ -c -r cli-ban-gamma-on-n3-rule"}, {"date": "2000-01-01", "text": "<cib/>", "format": "xml"}
    ),
    "crm_error": Examples({"": "$ 2", "list": "$ -l"}),
    "crm_attribute": Examples(
        {
            "query": "$ -G -n rack | $ -G -n nothing",
            "update": "$ -v 5 -n rack",
            "delete": "$ -D -n rack | $ -D -n rack -l reboot",
        },
        _NODES | {"name": "other", "promotion": "gamma", "type": "nodes", "set": "more"},
    ),
    "crm_master": Examples(
        {
            "query": "$ -G -r db -l reboot -N n2 | $ -G -r gamma",
            "update": "$ -v 5 -r gamma",
            "delete": "$ -D -r gamma -l reboot | $ -D -r gamma",
        },
        _NODES | {"promotion": "other"},
    ),
    "attrd_updater": Examples(
        {"query": "$ -Q -n rack", "update": "$ -U 5 -n new", "delete": "$ -D -n rack", "delay-only": "$ -Y -n rack"}
        | {"refresh": "$ -R"},
        _NODES | {"name": "other", "delay": "30"},
    ),
    "crm_node": Examples(
        {"name": "$ -n", "id": "$ -i", "name-for": "$ -N 1", "quorum": "$ -q", "list": "$ -l", "partition": "$ -p"}
    ),
    "crm_standby": Examples({"query": "$ -G | $ -G -N n2", "update": "$ -v on", "delete": "$ -D | $ -D -N n2"}, _NODES),
    "crm_failcount": Examples(
        {
            "query": "$ -G -r alpha -N n2 | $ -G -r alpha -N n2 -n monitor",
            "delete": "$ -D -r alpha -N n2 | $ -D -r alpha -N n2 -n monitor",
            "value": "$ -v 0 -r alpha -N n2 | $ -v 0 -r alpha -N n2 -n monitor",
        },
        {"resource": "beta", "node": "n3", "operation": "start", "interval": "5s"},
    ),
    "crm_resource": Examples(
        {"": "$", "list": "$ -L", "raw": "$ -l", "standards": "$ --list-standards", "locate": "$ -W -r alpha"}
        | {"providers": "$ --list-ocf-providers", "agents": "$ --list-agents ocf", "why": "$ -Y"}
        | {"alternatives": "$ --list-ocf-alternatives Teller", "metadata": "$ --show-metadata ocf:test:Teller"}
        | {"operations": "$ -O", "all-operations": "$ -o", "xml": "$ -q -r told", "raw-xml": "$ -w -r told"}
        | {"constraints": "$ -a -r told | $ -a -r inner", "stack": "$ -A -r inner", "get": "$ -g word -r inner"}
        | {"set": "$ -p word -v new -r outer", "delete": "$ -d word -r inner | $ -d word -r outer"}
        | {
            "move": "$ -M -r alpha -N n3 | $ -B -r dbs -N n3; later; $ -M -r dbs -N n3",
            "ban": "$ -B -r alpha | $ -B -r dbs -N n1",
        }
        | {"clear": "$ -U -r gamma | $ -U -r gamma -N n2 | $ -U -r dbs", "refresh": "$ -R", "fail": "$ -F -r alpha"}
        | {"cleanup": "$ -C | $ -C -n monitor", "restart": "$ --restart -r dbs | slow; $ --restart -r alpha"}
        | {"wait": "slow; $ -M -r alpha; $ --wait", "force-check": "$ --force-check -r told"}
        | {"validate": "$ --validate -r told | $ --validate --class ocf --provider test --agent Teller"}
        | {name: f"$ --{name} -r told | $ --{name} -r inner" for name in ("force-start", "force-promote")}
        | {name: f"$ --{name} -r told" for name in ("force-stop", "force-demote")},
        _OUTPUT
        | {"resource": "idle | beta", "node": "n3 | n1", "lifetime": "PT1H", "timeout": "1ms | 9s", "interval": "5s"}
        | {"operation": "start", "class": "lsb --provider ''", "provider": "other", "agent": "Second", "option": "a=1"},
    ),
    "crm_mon": Examples(
        {
            "once": f"$ -1 | $ -1 --output-as=html | {_FENCED}; $ -1 | {_TICKETS} $ -1",
            "daemonize": "$ -d -h {files}/page",
            "simple": "$ -s",
        },
        _OUTPUT | {"html": "{files}/page", "include": "bans", "exclude": "nodes", "node": "n2", "resource": "beta"},
    ),
    "crm_diff": Examples(
        {
            "new": f"{_COPIES}; $ -n {{files}}/new -o {{files}}/old | {_COPIES}; $ -n {{files}}/new",
            "new-text": f"{_COPIES}; $ -N <cib/> -o {{files}}/old | {_COPIES}; $ -N <cib/>",
        },
        {"old": "{files}/last", "old-text": "<cib/>"},
    ),
    "crm_shadow": Examples(
        {name: f"$ -b -c x; $ -b {letter} x" for name, letter in (("create", "-c"), ("empty", "-e"), ("reset", "-r"))}
        | {name: f"$ -b -c x; $ --{name} x" for name in ("commit", "delete")}
        | {name: f"$ --{name}" for name in ("which", "display", "diff", "file")}
        | {"switch": "$ -b -c x; $ -b -s x", "empty": "$ -b -e x | $ -b -e x; $ -b -e x"},
        {"schema": "pacemaker-3.5"},
    ),
    "crm_verify": Examples(
        {"live": "$ -L", "pipe": "$ -p", "text": "$ -X <cib>", "": "$"}
        | {"file": "crm_node -n > old; $ -x {files}/old"},
        _OUTPUT,
    ),
    "crm_simulate": Examples({"live": "$ -L", "file": "cibadmin -Q > old; $ -x {files}/old"}, {"save": "{files}/out"}),
    "crmadmin": Examples({"status": "$ -S n2", "dc": "$ -D", "nodes": "$ -N"}),
    "stonith_admin": Examples(
        {"reboot": "slow; $ -B n3 | $ -B n3; back; $ -B n3", "fence": "slow; $ -F n3 | $ -F n3; $ -F n3"}
        | {"unfence": "$ -U n3", "confirm": "$ -C n3", "history": f"{_FENCED}; $ -H n3", "last": "$ -h n3"}
        | {"devices": "$ -L", "installed": "$ -I", "metadata": "$ -M -a fence_one"},
        _OUTPUT | {"timeout": "1ms", "tolerance": "1h", "agent": "fence_other"},
    ),
    "corosync-quorumtool": Examples({"": "$", "status": "$ -s", "list": "$ -l"}, {"order": "n"}),
    "corosync-cfgtool": Examples({"status": "$ -s", "nodes": "$ -n"}),
    "clustat": Examples({"": "$", "xml": "$ -x", "own": "$ -I", "quorum": "$ -Q"}, {"member": "n2", "service": "beta"}),
    "clusvcadm": Examples(
        {letter: f"$ -{letter} alpha" for letter in "dsRZUr"}
        | {letter: f"$ -{letter}" for letter in "luS"}
        | {"e": "$ -e idle", "M": "$ -M alpha -m n1"},
        {"member": "n3"},
    ),
    "cman_tool": Examples(
        {name: f"$ {name}" for name in ("status", "nodes", "version")}
        | {"wait": "alone; $ wait -t 1", "release": "$ -V", "": "$"},
        {"node": "n2", "format": "name"},
    ),
    "cl_status": Examples(
        {name: f"$ {name}" for name in ("hbstatus", "listnodes", "rscstatus")}
        | {"nodestatus": "$ nodestatus n2", "nodetype": "$ nodetype n2", "": "$"}
    ),
    "hb_standby": Examples({"": "$ all"}),
    "hb_takeover": Examples({"": "$ all"}),
}
SHOWN_ELSEWHERE = {
    "cibadmin": {"pipe": "it reads standard input, as a line without --xml-text and --xml-file does"},
    "crm_mon": {
        "daemonize": "it starts a process, and prints as --one-shot does: tests/e2e/agents/test_agent_calls.py",
    },
    "crm_resource": {"fail": "only agents may use it: test_effects.py"},
    "crm_shadow": {
        "batch": "without it, a shell starts",
        "reset": "it creates; --force counts only within another shadow",
    },
    "crm_verify": {"pipe": "it reads standard input, and then checks as --xml-text does", "": "it is an error"},
    "stonith_admin": {"delay": "it takes real time: test_effects.py"},
    "corosync-quorumtool": dict.fromkeys(("addresses", "all"), "hashelld.toml has them: test_agent_calls.py"),
    "cman_tool": {"timeout": "without it, the line never ends: test_effects.py"},
    "cl_status": {"normal": "it needs a ping node: tests/shell/compat/calls.py"},
}
"""The commands and options whose effect the simulated cluster cannot show, with the reason and the test that does."""
