"""The processor time of every command, of Tab, of the web pages and of `hashell.connect()`."""
