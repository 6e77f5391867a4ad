"""Fencing by a fibre-channel switch. The real fence_brocade logs in to a stand-in, whose ports are loop devices."""
