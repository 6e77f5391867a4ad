"""Converts cluster.conf of cman and rgmanager."""
