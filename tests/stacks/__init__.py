"""Hosts with fencing that run either hashelld or a real Pacemaker, behind one interface. Needs root."""
