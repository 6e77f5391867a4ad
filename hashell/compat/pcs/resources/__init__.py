"""`pcs resource` and `pcs stonith`: what changes resources and fencing devices."""
