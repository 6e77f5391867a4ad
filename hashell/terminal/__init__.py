"""What needs a terminal: the prompt, `mon`, the editor and the pager."""
