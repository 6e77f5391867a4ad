"""What monitoring systems ask for: a verdict on the cluster, with figures."""
