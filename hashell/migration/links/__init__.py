"""The networks in which the old cluster spoke become links. All importers share this, and none of it does IO."""
