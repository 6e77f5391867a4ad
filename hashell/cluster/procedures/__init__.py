"""The record that a procedure keeps while it runs, so that others know of it and any node can go on with it."""
