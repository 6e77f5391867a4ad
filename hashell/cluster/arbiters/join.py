"""`cluster join` for an arbiter on a machine that serves other clusters, too."""

from __future__ import annotations

from pathlib import Path

from hashell.cluster import config_files, instances
from hashell.cluster.config_files import KEY_NAME, Token
from hashell.cluster.instances import Host
from hashell.cluster.overwriting import write_node_files
from hashell.cluster.secrets import missing_secrets, secrets_folder
from hashell.cluster.service import Service
from hashell.cluster.ssh.runner import read_here
from hashell.errors import Refused, Usage
from hashell.outcomes import Message
from hashell.session.session import Session
from hashelld.config.instances import NAME_RULE, is_instance, socket_path


def join_as_instance(session: Session, token: Token, node: str, name: str | None) -> Message | None:
    """Write the files of hashelld@NAME. Without a name, None if hashelld.service is free for this cluster."""
    arbiter = config_files.arbiter_in(token.toml)
    if name is not None and not is_instance(name):
        raise Usage(f"'{name}' is not the name of an instance: {NAME_RULE}")
    if arbiter is None or arbiter.name != node:
        raise Refused(f"{node} is not the arbiter of this cluster, and only an arbiter can be an instance.")
    host = instances.host_of(read_here(session.probes, instances.HOST_SURVEY))
    ours = host.service_of(token.toml)
    if name is None and not (ours.instance if ours else host.files):
        return None
    service = Service(name) if name else ours or host.new_service(instances.cluster_of(token.toml))
    _refuse_collisions(host, service, ours, arbiter.port or config_files.port_in(token.toml))
    toml = instances.instance_text(token.toml, node, service)
    key_path = service.own_file(KEY_NAME)
    kept = write_node_files(session, Path(service.config), toml, token.key, Path(key_path))
    missing, advice = missing_secrets(token, node, secrets_folder(toml))
    socket = socket_path(service.instance)
    text = (
        f"Wrote {service.config} and {key_path} for {node}. Start it:\n\n"
        f"  hashell --socket {socket} cluster enable\n  hashell --socket {socket} cluster start\n\n"
        f"or, without systemd:\n\n  hashelld arbiter --instance {service.instance}"
    )
    data = {"config": service.config, "node": node, "unit": service.unit, "socket": socket}
    return Message(text=text, data={**data, "missing_secrets": missing}, warnings=(*kept, *advice))


def _refuse_collisions(host: Host, service: Service, ours: Service | None, port: int) -> None:
    if ours is not None and ours != service:
        raise Refused(f"{ours.unit} on this machine belongs to this cluster already: see {ours.config}.")
    if ours is None and (service in host.files or service.instance in host.stores):
        raise Refused(f"{service.unit} belongs to another cluster. Nothing was written: choose another --instance.")
    if user := host.user_of(port, ours):
        raise Refused(
            f"Port {port} of this machine is used by {user}. Nothing was written. Give the arbiter port = "
            f"{host.free_port(port)} in its [[nodes]] table on all nodes, and make a new token."
        )
