"""The forms of the browser."""
