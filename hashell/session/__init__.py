"""What a command is given: the session, with its options and its draft."""
