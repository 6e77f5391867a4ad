"""What commands do to a configuration as a value: set, rename, delete, upgrade, check. Pure."""
