"""What `crm cib` and `crm_shadow` share: shadows as CIB files, which their callers read and copy."""

from __future__ import annotations

from hashell.client.port import Shadows
from hashell.compat.pacemaker.documents import document_here, empty_document
from hashell.errors import NoSuch
from hashell.grammar.words import join
from hashell.run import Ran, run_line
from hashell.session.session import Session
from hashelld.cib.xml.tree import Element, text_of


def shadows_in(session: Session) -> Shadows:
    """The shadows of a session that `with_shadows` has prepared."""
    assert session.shadows is not None
    return session.shadows


def exists(session: Session, name: str) -> bool:
    """Is there a shadow with this name? It need not be readable."""
    return name in session.shadow_names()


def demand(session: Session, name: str) -> None:
    """Raise `NoSuch` unless there is a shadow with this name."""
    if not exists(session, name):
        raise NoSuch(f"{name}: no such shadow CIB")


def cluster_document(session: Session) -> Element:
    """The cluster's `<cib>`, even while a shadow is in use."""
    with session.on_cluster():
        return document_here(session)


def copy_cluster(session: Session, name: str) -> None:
    """Make a shadow a copy of the cluster's configuration and state."""
    shadows_in(session).put_file(name, text_of(cluster_document(session)))


def make_empty(session: Session, name: str, schema: str | None = None) -> None:
    """Make a shadow without any object. No cluster is needed."""
    shadows_in(session).put_file(name, text_of(empty_document(schema)))


def commit(session: Session, name: str) -> Ran:
    """Make a shadow the cluster's configuration. As in Pacemaker, only errors stand against that."""
    return run_line(session, join(["cib", "commit", name, "--force", "--yes"]))
