"""What the cluster would do after a change. The DC and the shell work it out with this same code."""
