"""The commands and the obstacles that `test_walk.py` combines."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from tests.sim.obstacles.site import NODES, Site
from tests.sim.scenarios.steps import starts


class Row(msgspec.Struct, frozen=True):
    """A command, and how its effect is seen on the machines. `is_done` also gets the time at which it was given."""

    line: str
    is_done: Callable[[Site, int], bool]
    before: tuple[str, ...] = ()
    is_repeatable: bool = True
    """It answers for its goal also when it changes nothing."""
    is_refused: bool = False
    """If it is hindered, it changes nothing, and has to be given again."""
    obstacles: tuple[str, ...] = ()
    """Empty for all."""


def _each_node(line: str) -> tuple[str, ...]:
    return tuple(line.replace("NODE", node) for node in NODES)


# {part} is the primitive that a command is about, and {whole} its group or clone.
HOLDING = {
    "nothing": (),
    "cluster in maintenance": ("maintenance on",),
    "node in maintenance": ("node maintenance n1",),
    "resource in maintenance": ("maintenance on {part}",),
    "parent in maintenance": ("maintenance on {whole}",),
    "unmanaged": ("resource unmanage {part}",),
    "unmanaged parent": ("resource unmanage {whole}",),
    "unmanaged by default": ("configure rsc_defaults is-managed=false",),
    "unmanaged dependent": ("resource unmanage proxy",),
    "unmanaged stranger": ("resource unmanage lone",),
    "held three times": ("resource unmanage {part}", "node maintenance n1", "maintenance on"),
}
STOPPING = {
    "bans": _each_node("resource ban {whole} NODE"),
    "locations": _each_node("configure location off-NODE {whole} -inf: NODE"),
    "standby": ("node standby --all",),
    "standby until reboot": ("node standby n2 for reboot",),
    "stopped parent": ("resource stop shop",),
    "stopped earlier member": ("resource stop disk",),
    "stopped dependency": ("resource stop store",),
    "banned dependency": _each_node("resource ban store NODE"),
    "fail counts": (
        "configure rsc_defaults keep-trying=false",
        *_each_node("resource failcount {part} set NODE INFINITY start"),
    ),
    "ticket": ("configure rsc_ticket needs-site site: {whole}",),
    "stop-all-resources": ("configure property stop-all-resources=true",),
    "stopped three times": ("resource stop store", "node standby --all", "resource unmanage {whole}"),
}
OBSTACLES = HOLDING | STOPPING
_HOLDING = tuple(HOLDING)
_FEW = ("nothing", "cluster in maintenance", "unmanaged", "unmanaged dependent")
_STOPPED = ("resource stop web",)


def _but(*names: str) -> tuple[str, ...]:
    return tuple(name for name in OBSTACLES if name not in names)


def _runs(site: Site, _since_ms: int) -> bool:
    return bool(site.nodes("web"))


def _is_stopped(site: Site, _since_ms: int) -> bool:
    return not site.nodes("web")


def _is_on_n2(site: Site, _since_ms: int) -> bool:
    return site.nodes("web") == ["n2"]


def _has_left(site: Site, _since_ms: int) -> bool:
    return "n1" not in site.nodes("web")


def _has_restarted(site: Site, since_ms: int) -> bool:
    return bool(starts(site.world, "web", since_ms))


def _is_managed(site: Site, _since_ms: int) -> bool:
    return site.is_managed("web")


def _is_empty(site: Site, _since_ms: int) -> bool:
    return not site.world.host("n1").agents.active()


def _new_runs(site: Site, _since_ms: int) -> bool:
    return bool(site.nodes("new"))


def _once(line: str, is_done: Callable[[Site, int], bool], obstacles: tuple[str, ...], *before: str) -> Row:
    return Row(line, is_done, before, is_repeatable=False, obstacles=obstacles)


_FOR_NEW = ("nothing", "cluster in maintenance", "unmanaged by default", "standby", "stop-all-resources")
_FOR_IMPLIED = (*_FEW, "locations", "stopped dependency", "standby")
_PREFERENCE = "configure location l shop 100: n2"
ROWS = (
    Row("resource start web", _runs, _STOPPED),
    Row("resource start shop", _runs, ("resource stop shop",)),
    Row(
        "resource start dbs", lambda site, _: bool(site.nodes("db")), ("resource stop dbs",), obstacles=(*_FEW, "bans")
    ),
    Row("resource stop web", _is_stopped, obstacles=(*_HOLDING, "bans", "ticket")),
    Row("resource stop shop", _is_stopped, obstacles=_HOLDING),
    Row("resource stop shop", _is_stopped, ("resource start web", "resource start disk"), obstacles=_FEW),
    Row("resource stop dbs", lambda site, _: not site.nodes("db"), obstacles=_HOLDING),
    Row("resource restart web", _has_restarted, is_repeatable=False, is_refused=True, obstacles=_HOLDING),
    Row("resource promote dbs", lambda site, _: bool(site.promoted()), ("resource demote dbs",)),
    Row("resource demote dbs", lambda site, _: not site.promoted(), obstacles=_HOLDING),
    _once("resource move dbs n2", lambda site, _: site.promoted() == ["n2"], _FEW),
    _once("resource move shop n2", _is_on_n2, _but("stopped parent")),
    _once("resource move shop n2 --keep", _is_on_n2, _FEW, "resource meta shop set resource-stickiness INFINITY"),
    _once("resource move shop", _has_left, _FEW),
    Row("resource ban shop n1", _has_left, obstacles=_HOLDING),
    Row("resource clear shop", _runs, _each_node("resource ban shop NODE"), obstacles=_FOR_IMPLIED),
    Row("resource cleanup web", _runs, STOPPING["fail counts"], obstacles=_FOR_IMPLIED),
    Row("resource failcount web delete", _runs, STOPPING["fail counts"], obstacles=_FEW),
    Row("resource manage web", _is_managed, ("resource unmanage web",), obstacles=_HOLDING),
    Row("resource maintenance web off", _is_managed, ("maintenance on web",), obstacles=_FEW),
    Row("maintenance off web", _is_managed, ("maintenance on web",), obstacles=_HOLDING),
    Row("maintenance off", _is_managed, obstacles=_HOLDING[:5]),
    *(
        Row(line, lambda site, _: not site.is_managed("web"), (f"resource meta web set {own}",), obstacles=_FEW)
        for line, own in (("resource unmanage shop", "is-managed true"), ("maintenance on shop", "maintenance false"))
    ),
    Row("resource meta web set target-role Stopped", _is_stopped, obstacles=_FEW),
    _once("resource param web set port 81", _has_restarted, _HOLDING),
    Row("node standby n1", _is_empty, obstacles=_HOLDING),
    Row("node standby n1 for reboot", _is_empty, obstacles=_FEW),
    Row(
        "node online n1",
        lambda site, _: "n1" in site.nodes("db"),
        ("node standby n1",),
        obstacles=(*_HOLDING, "stop-all-resources"),
    ),
    Row("node ready n1", lambda site, _: site.is_managed("db"), ("node maintenance n1",), obstacles=_FEW),
    _once(_PREFERENCE, _is_on_n2, (*_FEW, "standby until reboot")),
    _once("configure location l front -inf: n1", _has_left, _FEW),
    _once("configure colocation c inf: shop lone", lambda site, _: site.nodes("web") == site.nodes("lone"), _FEW),
    _once("configure primitive new ocf:test:Dummy", _new_runs, _FOR_NEW),
    _once("configure; primitive new ocf:test:Dummy; commit", _new_runs, _FOR_NEW),
    _once("configure delete lone-home lone --force", lambda site, _: not site.nodes("lone"), _FOR_NEW),
    _once("resource create new ocf:test:Dummy", _new_runs, _FOR_NEW),
    _once("resource update front meta target-role=Stopped", _is_stopped, _FEW),
    _once("resource delete lone --force", lambda site, _: not site.nodes("lone"), _FOR_NEW),
    _once("apply {folder}/new.crm", _new_runs, _FOR_NEW),
    _once("script run new", _new_runs, _FOR_NEW),
    _once("pcs resource disable front", _is_stopped, _FEW),
    _once("pcs resource enable web", _runs, _FOR_IMPLIED, *_STOPPED),
    _once("pcs node standby n1", _is_empty, _FEW),
)

WITHOUT_ROW = {
    "resource failback": "It names its obstacles itself: see test_answers.py.",
    "resource rebuild": "It names its obstacles itself: see tests/shell/cluster/rebuild/.",
    "resource refresh": "Probes run in spite of every obstacle.",
    "resource release": "It only ends a hold.",
    "node maintenance": "Nothing hinders it.",
    "maintenance action": "It runs the agent itself.",
    **dict.fromkeys(("node fence", "node power", "node clearstate", "node delete"), "It is done, or it fails."),
    **dict.fromkeys(
        ("resource utilization", "resource secret", "resource trace", "resource untrace"), "It only stores a value."
    ),
    **dict.fromkeys(("node attribute", "node utilization", "node status-attr"), "It only stores a value."),
}
