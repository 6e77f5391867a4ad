"""Would the cluster survive? Plans for the loss of each node, link, fencing device and arbiter, without IO."""
