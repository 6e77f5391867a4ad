"""The part of each product that its fence agent uses."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Self
from urllib.parse import parse_qsl

from tests.labs.waiting import let_pass
from tests.stacks.power.api import ADDRESS, Answer, Api, Request


SESSION = "0123abcd"
IDENTITY_FILE = "/root/.ssh/fence"
AUTHORIZED = "/root/.ssh/authorized_keys"
CURL = f"curl -sS --cacert /etc/libvirtd.crt --resolve libvirtd.example.com:443:{ADDRESS} https://libvirtd.example.com"


class Proxmox(Api):
    """Two hypervisors. The guests are on the second, so the agent has to search for them."""

    needs = (*Api.needs, "fence_pve")
    user = "hafence@pve"
    port = 8006
    host_name = "pve.example.com"
    plug = "10{}"

    def answer(self, request: Request) -> Answer:
        status, data = self._data(request)
        return status, {"data": data}

    def _data(self, request: Request) -> Answer:
        match request.method, *request.path[2:]:
            case "POST", "access", "ticket":
                if self.log_in("{username}:{password}".format_map(dict(parse_qsl(request.body)))):
                    return 200, {"ticket": SESSION, "CSRFPreventionToken": SESSION}
                return 401, None
            case _ if f"PVEAuthCookie={SESSION}" not in request.headers.get("Cookie", ""):
                return 401, None
            case "GET", "nodes":
                return 200, [{"node": "pve1"}, {"node": "pve2"}]
            case "GET", "nodes", hypervisor, "qemu":
                return 200, [self._guest(plug) for plug in self.machines if hypervisor == "pve2"]
            case "GET", "nodes", "pve2", "qemu", plug, "status", "current" if plug in self.machines:
                return 200, self._guest(plug)
            case "POST", "nodes", "pve2", "qemu", plug, "status", ("start" | "stop") as verb if plug in self.machines:
                self.switch(plug, to_on=verb == "start")
                return 200, f"UPID:pve2:qm{verb}:{plug}"
        return 500, None

    def _guest(self, plug: str) -> dict[str, object]:
        return {"vmid": int(plug), "name": self.machines[plug], "status": "running" if self.is_on(plug) else "stopped"}


class Vcenter(Api):
    needs = (*Api.needs, "fence_vmware_rest")
    user = "hafence@vsphere.local"
    host_name = "vcenter.example.com"

    def answer(self, request: Request) -> Answer:
        match request.method, *request.path[1:]:
            case "POST", "com", "vmware", "cis", "session" if self.log_in(request.login):
                return 200, {"value": SESSION}
            case _ if request.headers.get("vmware-api-session-id") != SESSION:
                return 401, {"value": {"messages": [{"default_message": "Authentication required."}]}}
            case "DELETE", "com", "vmware", "cis", "session":
                return 200, ""
            case "GET", "vcenter", "vm":
                wanted = request.query.get("filter.names", self.machines)
                return 200, {"value": [self._guest(plug) for plug in self.machines if plug in wanted]}
            case "POST", "vcenter", "vm", guest, "power", ("start" | "stop") as verb:
                self.switch(guest.removeprefix("vm-"), to_on=verb == "start")
                return 200, ""
        return 404, ""

    def _guest(self, plug: str) -> dict[str, str]:
        return {"vm": f"vm-{plug}", "name": plug, "power_state": "POWERED_ON" if self.is_on(plug) else "POWERED_OFF"}


class Redfish(Api):
    """A board for each node. The agent opens no session, so each request but the first is a login."""

    needs = (*Api.needs, "fence_redfish")
    user = "hafence"
    host_name = plug = "node{}-bmc.example.com"

    def answer(self, request: Request) -> Answer:
        plug, systems = request.headers["Host"].partition(":")[0], "/redfish/v1/Systems"
        match request.method, *request.path[2:]:
            case ("GET",):
                return 200, {"Systems": {"@odata.id": systems}}
            case _ if not self.log_in(request.login):
                return 401, {"error": {"code": "Base.1.0.NoValidSession"}}
            case "GET", "Systems":
                return 200, {"Members": [{"@odata.id": f"{systems}/1"}]}
            case "GET", "Systems", "1" if plug in self.machines:
                actions = {"#ComputerSystem.Reset": {"target": f"{systems}/1/Actions/ComputerSystem.Reset"}}
                return 200, {"PowerState": "On" if self.is_on(plug) else "Off", "Actions": actions}
            case "POST", "Systems", "1", "Actions", "ComputerSystem.Reset":
                self.switch(plug, to_on={"On": True, "ForceOff": False}[json.loads(request.body)["ResetType"]])
                return 204, ""
        return 404, {"error": {"code": "Base.1.0.ResourceMissingAtURI"}}


class Libvirt(Api):
    """The lab's laptop is the hypervisor. It has a real sshd, and a `virsh` that asks this server."""

    needs = (*Api.needs, "fence_virsh", "curl")
    user = "root"
    host_name = "kvm.example.com"

    def __enter__(self) -> Self:
        host = self.lab.laptop
        self.address, self._namespace = host.address, host.namespace
        super().__enter__()
        host.write("/etc/libvirtd.crt", self.ca)
        host.write("/usr/local/bin/virsh", f'#!/bin/sh\nexec {CURL}/"$1/$2"\n', 0o755)
        host.write("/root/.ssh/rc", f"{CURL}/login\n")
        host.run("ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", IDENTITY_FILE).ok()
        self._authorize()
        for name in self.lab.names:
            self.lab[name].write(IDENTITY_FILE, host.path(IDENTITY_FILE).read_text(), 0o600)
        return self

    def trust(self) -> None:
        key = self.lab.laptop.path("/etc/ssh/ssh_host_ecdsa_key.pub").read_text()
        self.append_on_nodes("/root/.ssh/known_hosts", f"{self.host_name} {key}")

    @contextmanager
    def untrusted(self) -> Iterator[None]:
        for name in self.lab.names:
            self.lab.run(name, "ssh-keygen", "-R", self.host_name).ok()
        try:
            yield
        finally:
            self.trust()

    @contextmanager
    def refusing(self) -> Iterator[None]:
        self.lab.laptop.write(AUTHORIZED, "")
        try:
            yield
        finally:
            self._authorize()

    def answer(self, request: Request) -> Answer:
        match request.path:
            case ["login"]:
                let_pass(self.login_s)
                return 200, ""
            case "list", "--all":
                rows = "".join(f" -    {plug}   {self._state(plug)}\n" for plug in self.machines)
                return 200, f" Id   Name   State\n--------------------\n{rows}\n"
            case "domstate", plug if plug in self.machines:
                return 200, f"{self._state(plug)}\n\n"
            case ("start" | "destroy") as verb, plug if plug in self.machines:
                self.switch(plug, to_on=verb == "start")
                return 200, f"Domain '{plug}' {verb}ed\n\n"
        return 200, f"error: failed to get domain '{request.path[-1]}'\n\n"

    def _authorize(self) -> None:
        self.lab.laptop.run("cp", f"{IDENTITY_FILE}.pub", AUTHORIZED).ok()

    def _state(self, plug: str) -> str:
        return "running" if self.is_on(plug) else "shut off"


NEEDS = (*Proxmox.needs, *Vcenter.needs, *Redfish.needs, *Libvirt.needs)
