"""`hashell mon`: the cluster on a full screen, with keys to act."""
