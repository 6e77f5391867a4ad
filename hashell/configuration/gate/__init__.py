"""The gate that every change passes: the dry run, the question before it, and the sentence after it."""
