"""`apply`: files as the wanted configuration, in one commit, with an answer that is the same in a dry run."""
