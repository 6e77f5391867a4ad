"""Proves that the kernel has released a file system that the cluster has unmounted. All of it runs in threads."""
