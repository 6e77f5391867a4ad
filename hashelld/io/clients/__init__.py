"""The socket for shells: who is at the other end, and how much each user may take."""
