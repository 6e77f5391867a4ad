"""What the script of ocf:hashell:Address runs, as a module that `tests/labs/forks/` can start."""

import sys

from hashelld.io.addresses.program import main


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
