"""What users with limited rights can do to real daemons, and what they cannot."""
