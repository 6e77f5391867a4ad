"""The work of the DC: it orders commits, follows the nodes, has lost ones fenced, and carries out plans."""
