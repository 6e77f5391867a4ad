"""hashelld that stores a pattern which it cannot match, as earlier releases did."""

from __future__ import annotations

from hashelld.cib.verify import admission
from hashelld.cib.verify.patterns import costly_patterns
from hashelld.cli import entry


if __name__ == "__main__":
    admission.OF_WHOLE = tuple(check for check in admission.OF_WHOLE if check is not costly_patterns)
    entry()
