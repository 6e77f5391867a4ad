"""`cluster readiness` against real losses, on servers of which one lacks something."""
