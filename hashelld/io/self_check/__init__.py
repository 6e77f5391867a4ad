"""Looks beside the loop for what resources need of this machine, and at the disks of sbd."""
