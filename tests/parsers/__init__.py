"""Damaged input for every parser.

`tests/parsers/` damages samples of each format that we read: it swaps, doubles and cuts words, and puts in odd numbers,
bytes, brackets and long runs. Each text goes as far as a user's command takes it. It must be accepted or refused, under
caps on processor time and memory; a configuration that was accepted must be readable after it was written. A damaged
line starts no program, reaches no server and writes only in a temporary directory.

- `python -m tests.parsers --seeds 5000`: Tries 5000 texts on each parser, and prints each kind of fault once. pytest
  runs the first few.
- `python -m tests.parsers keepalived --first 53 --seeds 1`: Repeats one text. A seed gives another text when the
  samples change, so pin a fault in `tests/parsers/test_found.py`.
"""
