"""Whether a boot would start a resource without the cluster."""
