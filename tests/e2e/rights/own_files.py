"""Users and host names that only one program sees. Needs root."""

from __future__ import annotations

from pathlib import Path


def with_files(folder: Path, files: dict[str, str]) -> tuple[str, ...]:
    """The words before a command that sees these files in /etc, on a machine with the name web1."""
    folder.mkdir()
    for name, text in files.items():
        (folder / name).write_text(text)
    script = f'for file in {folder}/*; do mount --bind "$file" "/etc/${{file##*/}}"; done; hostname web1; exec "$@"'
    return ("unshare", "--mount", "--uts", "sh", "-ec", script, "sh")
