"""Compare partial plans with whole ones on random walks, and print how often each feature met the shortcut."""

from __future__ import annotations

import argparse
import sys

from tests.policy.resting.comparison import Comparison, Counts


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.policy.resting", description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=1, help="how many; a single one that fails prints its details")
    options = parser.parse_args(argv)
    counts, failed = Counts(), 0
    for seed in range(options.seed, options.seed + options.seeds):
        comparison = Comparison(seed, counts)
        try:
            comparison.run()
        except AssertionError as difference:
            failed += 1
            text = f"seed {seed}, after {comparison.walk.change}: {difference}\n{comparison.walk.configuration.text()}"
            print(text if options.seeds == 1 else text.splitlines()[0], flush=True)
    print(f"{'':28}{'plans':>8}{'partial':>9}{'left out':>10}")
    for name, plans in sorted(counts.plans.items()):
        print(f"{name:28}{plans:8}{counts.partial[name]:9}{counts.left_out.get(name, ''):10}")
    print(f"{counts.reused} plans were used again, and {counts.at_home} searches left out what is at home")
    print(f"{options.seeds} walks, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
