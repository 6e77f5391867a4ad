"""The forms of the browser. Each has its fields, and turns the answers into commands of the shell."""
