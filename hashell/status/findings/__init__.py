"""What is wrong with a cluster: one list, which the status, the prompt, checks, pages and metrics all show."""
