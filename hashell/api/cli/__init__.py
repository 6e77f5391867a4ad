"""The parts of the program `hashell`, which `hashell/main.py` puts together."""
