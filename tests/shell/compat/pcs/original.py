"""Runs lines of the installed pcs, one after the other. It runs in the system's Python, which has pcs.

Its imports take a second, so each line runs in a fork of this process. The words of the lines come as JSON on standard
input. The exit code, the output and the errors of each line are printed as JSON.
"""

import gc
import json
import os
import sys
from multiprocessing import get_context
from tempfile import TemporaryFile

from pcs.entry_points.cli import main


def run(words, out, err):
    os.dup2(out.fileno(), 1)
    os.dup2(err.fileno(), 2)
    sys.argv = ["pcs", *words]
    sys.exit(main())


def ran(words):
    with TemporaryFile("w+") as out, TemporaryFile("w+") as err:
        process = get_context("fork").Process(target=run, args=(words, out, err))
        process.start()
        process.join()
        out.seek(0)
        err.seek(0)
        return process.exitcode, out.read(), err.read()


if __name__ == "__main__":
    gc.freeze()
    print(json.dumps([ran(words) for words in json.load(sys.stdin)]))
