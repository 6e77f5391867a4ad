"""The ways to other nodes: heartbeats over UDP, messages over ZeroMQ, and the cluster key for both."""
