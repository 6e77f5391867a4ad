"""The same keepalived.conf and the same events, on real keepalived and on the cluster that is imported from it."""
