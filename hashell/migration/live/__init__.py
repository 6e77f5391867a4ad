"""Moves a running cluster from Pacemaker to hashelld or back, while its resources run on."""
