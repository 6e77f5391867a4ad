"""What a node does without a DC or quorum: it probes, plans and stops its resources by itself."""
