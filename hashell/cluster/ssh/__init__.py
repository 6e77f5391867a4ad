"""The one way to run a script on a node. `runner` shows how it is used."""
