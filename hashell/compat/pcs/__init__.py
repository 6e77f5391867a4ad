"""`hashell pcs`: the command lines of pcs, as changes of the configuration or as hashell's own commands."""
