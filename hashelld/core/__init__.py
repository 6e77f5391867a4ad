"""One node as state machines without IO: events and the time come in, effects go out."""
