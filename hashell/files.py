"""Read and write files. Every command does it here, so that all treat links, modes and failures alike.

A file is written beside its place and then renamed: readers see the old or the new content, and so does whoever comes
after a crash or a full disk. There are two kinds of files:

- A file that the user looks after. A link stays a link, and its target is written. Mode and owner stay. Standard
  output, a FIFO or a device is written to: renamed over, it would be gone for everybody.
- A secret or a program. It gets a fixed mode and belongs to this user. A link in its place is never followed: its maker
  would choose where the secret goes, or which file becomes a program.

With --host, a path that the user has named is on the machine of the user (`hashell.caller`). The function of the same
name then runs there.

This module does without pathlib and tempfile, which would slow down every command that reads a file.
"""

from __future__ import annotations

import errno
import os
import stat
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from enum import Enum
from io import BytesIO
from typing import BinaryIO, Final, TextIO

from hashell.caller import Verb, owner_of
from hashell.errors import Refused
from hashelld.config.reading import all_of, content_of
from hashelld.model.text import Form, TextRefused, form_of, text_of


_LINE_LENGTH: Final = 1 << 20
"""More than any terminal gives in one line."""
KERNEL_LINKS: Final = 40
"""Links in a row that are followed; the kernel has the same limit."""
PRIVATE: Final = 0o600
_NEW: Final = os.O_WRONLY | os.O_CREAT | os.O_EXCL
_CANNOT_RENAME: Final = (errno.EACCES, errno.EPERM, errno.EROFS, errno.EBUSY)
"""The folder is closed to this user, or the file is a mount point."""
_ACL: Final = "system.posix_acl_access"

FilePath = str | os.PathLike[str]

_UNWRITTEN: Final[ContextVar[dict[str, bool] | None]] = ContextVar("unwritten", default=None)
"""In a dry run: the paths that would have been made, and whether each is a file."""
_INPUT: Final[ContextVar[bytes | None]] = ContextVar("input", default=None)


class Writing(Enum):
    """How `write_file` treats what is already there. The values are verbs of --host, which other releases know."""

    REDIRECT = "write"
    """A user's file, if its own permissions allow it, as `>` in a shell. It is overwritten in place if it belongs to
    another user, has several names, or cannot be renamed."""
    APPEND = "append"
    """A user's file, as `>>` in a shell."""
    REPLACE = "replace"
    """A user's file, only as a whole."""
    INSTALL = "install"
    """A secret or a program, in the place of whatever is there."""
    INSTALL_OVER_FILE = "republish"
    """The same, but only in the place of a plain file or a link: never of a device."""
    CREATE = "publish"
    """The same, but only if the name is free. A dangling link takes it, too."""


class NotWritten(Refused):
    """A file cannot be written. `reason` says why, without the file's name."""

    def __init__(self, path: FilePath, reason: str) -> None:
        super().__init__(f"{path} cannot be written: {reason}", code="not-written", file=str(path))
        self.reason = reason


def read_file(path: str, form: Form | None = None) -> str:
    """The text of a file, by default of a configuration. `Refused` if it cannot be read, with the place."""
    return text_from(read_unpacked(path), path, form)


def text_from(data: bytes, path: str, form: Form | None = None) -> str:
    """The same for a file that was read already."""
    try:
        return text_of(data, form or form_of(data))
    except TextRefused as refused:
        place = f":{refused.line}:{refused.column}" if refused.line else ""
        name = name_of(path)
        raise Refused(f"{name}{place}: {refused.reason}", code="bad-text", file=name, line=refused.line) from None


def text_flaw(path: str, form: Form) -> str:
    """Why a file of this machine is not text, with the place. Empty if it is, or if it cannot be opened."""
    try:
        with suppress(OSError):
            text_from(content_of(path), path, form)
    except Refused as refusal:
        return str(refusal)
    return ""


def read_bytes(path: str) -> bytes:
    """The content of a file; `Refused` if it cannot be read or is too long."""
    if (content := _by_caller("read", path)) is not None:
        return content
    try:
        return content_of(path, takes_pipe=True) if path != "-" else all_of(_standard_input().read)
    except OSError as error:
        raise Refused(f"{name_of(path)}: {error.strerror}", code="not-read", file=name_of(path)) from None


def read_unpacked(path: str) -> bytes:
    """The same, decompressed if it is bzip2: Pacemaker keeps the inputs of its scheduler in that form."""
    data = read_bytes(path)
    if not data.startswith(b"BZh"):
        return data
    import bz2

    try:
        return all_of(bz2.BZ2File(BytesIO(data)).read)
    except (OSError, EOFError) as error:
        raise Refused(f"{name_of(path)} cannot be decompressed: {error}", code="not-read", file=name_of(path)) from None


def names_in_folder(path: str) -> tuple[str, ...] | None:
    """The names in a folder, without those of folders; None if it is no folder. `Refused` if it cannot be read."""
    if (listed := _by_caller("list", path)) is not None:
        return tuple(os.fsdecode(listed).split("/")[:-2]) if listed else None
    if not os.path.isdir(path):
        return None
    try:
        with os.scandir(path) as entries:
            return tuple(entry.name for entry in entries if not entry.is_dir())
    except OSError as error:
        raise Refused(f"{path}: {error.strerror}", code="not-read", file=path) from None


def typed_line(stream: TextIO | None = None) -> str:
    """The next line from a terminal, by default from standard input; empty at its end."""
    return (stream or sys.stdin).readline(_LINE_LENGTH)


@contextmanager
def given_input(data: bytes) -> Iterator[None]:
    """In this block, the file `-` is this data for this thread, and not the standard input of the process."""
    before = _INPUT.set(data)
    try:
        yield
    finally:
        _INPUT.reset(before)


def _standard_input() -> BinaryIO:
    if (given := _INPUT.get()) is not None:
        return BytesIO(given)
    stream: TextIO | None = sys.stdin
    if stream is None:
        raise OSError(errno.EBADF, "it is closed")
    return stream.buffer


def name_of(path: str) -> str:
    """The file's name for messages."""
    return "standard input" if path == "-" else path


@contextmanager
def unwritten() -> Iterator[list[str]]:
    """In this block, this thread writes no file and makes no folder. Afterwards the list has the files that it would.

    What would fail for its place or its permissions raises `NotWritten` as usual.
    """
    paths: list[str] = []
    held: dict[str, bool] = {}
    before = _UNWRITTEN.set(held)
    try:
        yield paths
    finally:
        _UNWRITTEN.reset(before)
        paths += (path for path, is_file in held.items() if is_file)


def write_file(
    path: FilePath,
    content: str | bytes,
    how: Writing = Writing.REDIRECT,
    *,
    mode: int | None = None,
    is_cache: bool = False,
    is_versioned: bool = False,
) -> bool:
    """Write a file, or raise `NotWritten`. False only if `Writing.CREATE` finds the name taken.

    A new file of the user gets `mode`, by default 0666, less the umask. A secret or a program gets exactly `mode`, by
    default 0600. With `is_cache` it does not wait for the disk, and a dry run does not list it. With `is_versioned`,
    the time of change of a user's file serves as its version, and is always later than that of the old file.
    """
    is_users = how in (Writing.REDIRECT, Writing.APPEND, Writing.REPLACE)
    if mode is None:
        mode = 0o666 if is_users else PRIVATE
    if how in (Writing.REDIRECT, Writing.REPLACE):
        content = _packed(path, content)
    if (answer := _by_caller(how.value, path, content, mode)) is not None:
        return bool(answer)
    with _reported(path):
        if not is_users:
            return _install(os.fspath(path), _encoded(content), how, mode, is_cache=is_cache)
        _write_for_user(os.fspath(path), _encoded(content), how, mode, is_versioned=is_versioned)
    return True


def _write_for_user(path: str, data: bytes, how: Writing, mode: int, *, is_versioned: bool) -> None:
    target, old = _followed(path)
    may_overwrite = old is not None and how is not Writing.REPLACE
    if _is_held(path, target, needs_folder=not (may_overwrite or _is_stream(old))):
        return
    if _is_stream(old):
        _write_stream(target, data)
    elif how is Writing.APPEND:
        with _closed(os.open(target, os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_NOFOLLOW, mode)) as descriptor:
            _write_all(descriptor, data)
    elif may_overwrite and not _is_ours_alone(target):
        _overwrite(target, data)
    else:
        try:
            _replace(target, data, mode, old, is_versioned=is_versioned)
        except OSError as error:
            if not may_overwrite or error.errno not in _CANNOT_RENAME:
                raise
            _overwrite(target, data)


def _is_ours_alone(path: str) -> bool:
    """Does the file have one name, belong to this user, and allow writing?"""
    entry = os.lstat(path)
    return entry.st_nlink == 1 and entry.st_uid == os.geteuid() and os.access(path, os.W_OK)


def _install(path: str, data: bytes, how: Writing, mode: int, *, is_cache: bool) -> bool:
    if how is Writing.CREATE and os.path.lexists(path):
        return False
    if how is Writing.INSTALL_OVER_FILE and os.path.exists(path) and not os.path.isfile(path):
        raise NotWritten(path, "it is not a plain file")
    if (is_cache and _UNWRITTEN.get() is not None) or _is_held(path, path):
        return True
    rename = _rename_new if how is Writing.CREATE else os.replace
    try:
        with _replacing(path, PRIVATE, syncs=not is_cache, rename=rename) as descriptor:
            _write_all(descriptor, data)
            os.fchmod(descriptor, mode)
    except FileExistsError:
        return False
    return True


def _rename_new(old: str, new: str) -> None:
    """Rename, or raise `FileExistsError`. Only a file system with hard links can do both in one step."""
    try:
        os.link(old, new)
    except OSError:
        if os.path.lexists(new):
            raise FileExistsError from None
        os.rename(old, new)
    else:
        os.unlink(old)


def create_temporary(content: str | bytes, *, prefix: str, suffix: str) -> str:
    """Write a secret to a new file in the folder for temporary files, and return its path; or raise `NotWritten`."""
    import tempfile

    with _reported("A temporary file"):
        descriptor, path = tempfile.mkstemp(prefix=prefix, suffix=suffix)
        with _removed_on_failure(path), _closed(descriptor):
            _write_all(descriptor, _encoded(content))
    return path


def prepare_log(path: FilePath) -> None:
    """Make sure that there is a plain file to append to, which only its owner can read; or raise `NotWritten`."""
    with _reported(path), _closed(os.open(path, os.O_RDWR | os.O_CREAT | os.O_APPEND, PRIVATE)) as descriptor:
        if not stat.S_ISREG(os.fstat(descriptor).st_mode):  # Such as a link to /dev/null, which must keep its mode.
            raise NotWritten(path, "it is not a plain file")
        os.fchmod(descriptor, PRIVATE)


@contextmanager
def usual_umask() -> Iterator[None]:
    """For files of the machine that other users need, such as hashelld.toml: the user's umask must not hide them."""
    before = os.umask(0o022)
    try:
        yield
    finally:
        os.umask(before)


def make_folder(path: FilePath, mode: int = 0o777) -> None:
    """Create a folder and those above it if they are missing, or raise `NotWritten`."""
    with _reported(path):
        if (held := _UNWRITTEN.get()) is None:
            os.makedirs(path, mode=mode, exist_ok=True)
        elif not os.path.isdir(path):
            above = os.path.abspath(path)
            while not os.path.lexists(above):
                above = os.path.dirname(above)
            _check_folder(above)
            held[os.path.abspath(path)] = False


def is_pipe_or_terminal(path: FilePath) -> bool:
    """Is this itself a FIFO or a character device, or does it name an open file of this process, like /dev/stdout?"""
    if (answer := _by_caller("is_stream", path)) is not None:
        return bool(answer)
    try:
        kind = os.lstat(path).st_mode
        target, _ = _followed(os.fspath(path))
    except OSError:
        return False
    return stat.S_ISFIFO(kind) or stat.S_ISCHR(kind) or _own_descriptor(target) is not None


def _by_caller(verb: Verb, path: FilePath, content: str | bytes | None = None, mode: int = 0) -> bytes | None:
    """If the file is on the machine from which the command comes, have it done there. None for any other file."""
    caller, held = owner_of(os.fspath(path)), _UNWRITTEN.get()
    if caller is None:
        return None
    with _reported(path):
        data = _encoded(content or b"")
    answer = caller.on_file(verb, os.fspath(path), data, mode, is_dry=held is not None)
    if held is not None and content is not None and answer:
        held[os.fspath(path)] = True
    return answer


def _is_held(path: FilePath, target: FilePath, *, needs_folder: bool = True) -> bool:
    """Is this a dry run? Then note the file, or raise the `OSError` that writing it would."""
    held = _UNWRITTEN.get()
    if held is None:
        return False
    folder = os.path.dirname(os.path.abspath(target))
    if os.path.isdir(target) and not os.path.islink(target):
        raise OSError(errno.EISDIR, os.strerror(errno.EISDIR))
    if needs_folder and folder not in held:
        _check_folder(folder)
    elif not needs_folder and not os.access(target, os.W_OK):
        raise OSError(errno.EACCES, os.strerror(errno.EACCES))
    held[os.fspath(path)] = True
    return True


def _check_folder(folder: str) -> None:
    """Raise the `OSError` that making a file in it would."""
    if not stat.S_ISDIR(os.stat(folder).st_mode):
        raise OSError(errno.ENOTDIR, os.strerror(errno.ENOTDIR))
    if not os.access(folder, os.W_OK | os.X_OK):
        raise OSError(errno.EACCES, os.strerror(errno.EACCES))


@contextmanager
def _reported(path: FilePath) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        raise NotWritten(path, error.strerror or str(error)) from None
    except UnicodeEncodeError:
        raise NotWritten(path, "the text is not valid UTF-8") from None


def _packed(path: FilePath, content: str | bytes) -> str | bytes:
    """Pacemaker decompresses a file by its name, so a text in FILE.bz2 has to be compressed."""
    if not (isinstance(content, str) and os.fspath(path).endswith(".bz2")):
        return content
    import bz2

    return bz2.compress(content.encode())


def _encoded(content: str | bytes) -> bytes:
    return content.encode() if isinstance(content, str) else content


def _followed(path: str) -> tuple[str, os.stat_result | None]:
    """Where the links at the end of a path lead, and what is there. A link to an open file is not followed.

    Anybody can put a link or a FIFO into /tmp, and so make root overwrite another file, or hand over its content. They
    are refused.
    """
    for _link in range(KERNEL_LINKS):
        try:
            entry = os.lstat(path)
        except FileNotFoundError:
            return path, None
        if _is_stream(entry) and _is_planted(path, entry):
            raise PermissionError(errno.EACCES, "it belongs to another user, in a world-writable directory")
        if not stat.S_ISLNK(entry.st_mode) or _is_open_file(path):
            return path, entry
        path = os.path.join(os.path.dirname(path), os.readlink(path))
    raise OSError(errno.ELOOP, os.strerror(errno.ELOOP))


def _is_planted(path: str, entry: os.stat_result) -> bool:
    """Has another user put this into a folder such as /tmp? The kernel's `fs.protected_symlinks` asks the same."""
    folder = os.stat(os.path.dirname(path) or ".")
    shared = stat.S_ISVTX | stat.S_IWOTH
    return folder.st_mode & shared == shared and entry.st_uid not in (os.geteuid(), folder.st_uid)


def _is_open_file(path: str) -> bool:
    """Is it /proc/PID/fd/N, where /dev/stdout and /dev/fd/N lead?"""
    folder = os.path.realpath(os.path.dirname(path))
    return folder.startswith("/proc/") and folder.endswith("/fd")


def _own_descriptor(path: str) -> int | None:
    folder, name = os.path.split(path)
    return int(name) if name.isdecimal() and os.path.realpath(folder) == os.path.realpath("/proc/self/fd") else None


def _is_stream(entry: os.stat_result | None) -> bool:
    """Is there something other than a plain file? A folder counts, too: it is refused when it is opened."""
    return entry is not None and not stat.S_ISREG(entry.st_mode)


def _write_stream(path: str, data: bytes) -> None:
    """An open file of this process is written where it stands: opened again, `>>log` would be overwritten."""
    own = _own_descriptor(path)
    if own is not None:
        sys.stdout.flush()
    with _closed(os.open(path, os.O_WRONLY | os.O_APPEND | os.O_NOCTTY) if own is None else os.dup(own)) as descriptor:
        _write_all(descriptor, data)


def _replace(path: str, data: bytes, new_mode: int, old: os.stat_result | None, *, is_versioned: bool = False) -> None:
    # With the owner or the mode of a planted file, its maker could read the new content.
    model = None if old is None or _is_planted(path, old) else old
    with _replacing(path, new_mode if model is None else PRIVATE) as descriptor:
        _write_all(descriptor, data)
        if is_versioned and old is not None:
            _date_after(descriptor, old.st_mtime_ns)
        if model is not None:
            _inherit(descriptor, path, model)


def _date_after(descriptor: int, before_ns: int) -> None:
    """Two writes within one tick of the clock get the same time. Add the least step that the file system stores."""
    for step_ns in (1, 10**3, 10**6, 10**9, 2 * 10**9):
        if os.fstat(descriptor).st_mtime_ns > before_ns:
            return
        os.utime(descriptor, ns=(before_ns + step_ns, before_ns + step_ns))


def _inherit(descriptor: int, path: str, old: os.stat_result) -> None:
    """Give a new file the owner, group and permissions of the old one, as far as this user may."""
    for user, group in ((-1, old.st_gid), (old.st_uid, -1)):
        with suppress(OSError):
            os.fchown(descriptor, user, group)
    mode = old.st_mode & 0o777
    if os.fstat(descriptor).st_gid == old.st_gid:
        with suppress(OSError):  # Most files have no access control list.
            os.setxattr(descriptor, _ACL, os.getxattr(path, _ACL))
    else:
        mode &= ~stat.S_IRWXG | (mode & stat.S_IRWXO) << 3  # Another group gets no more than everybody.
    os.fchmod(descriptor, mode)


def _overwrite(path: str, data: bytes) -> None:
    """The room is taken first, so that a full disk leaves the old content."""
    with _closed(os.open(path, os.O_WRONLY | os.O_NOFOLLOW)) as descriptor:
        size = os.fstat(descriptor).st_size
        if len(data) > size:
            try:
                os.posix_fallocate(descriptor, size, len(data) - size)
            except OSError:
                os.ftruncate(descriptor, size)
                raise
        _write_all(descriptor, data)
        os.ftruncate(descriptor, len(data))


@contextmanager
def _replacing(
    path: str, mode: int, *, syncs: bool = True, rename: Callable[[str, str], None] = os.replace
) -> Iterator[int]:
    """A new file beside `path`, which takes its place if the block ends well. It has its mode from the start."""
    folder = os.path.dirname(path) or "."
    temporary = os.path.join(folder, f".hashell-{os.urandom(8).hex()}.part")
    descriptor = os.open(temporary, _NEW, mode)
    with _removed_on_failure(temporary):
        with _closed(descriptor):
            yield descriptor
            if syncs:
                os.fsync(descriptor)
        rename(temporary, path)
    if syncs:
        # The file is in its place: a folder that cannot be read or synced is no reason to report a failure.
        with suppress(OSError), _closed(os.open(folder, os.O_RDONLY | os.O_DIRECTORY)) as opened:
            os.fsync(opened)


@contextmanager
def _removed_on_failure(path: FilePath) -> Iterator[None]:
    try:
        yield
    except BaseException:  # Ctrl-C, too.
        with suppress(OSError):
            os.unlink(path)
        raise


@contextmanager
def _closed(descriptor: int) -> Iterator[int]:
    try:
        yield descriptor
    finally:
        os.close(descriptor)


def _write_all(descriptor: int, data: bytes) -> None:
    rest = memoryview(data)
    while rest:
        rest = rest[os.write(descriptor, rest) :]
