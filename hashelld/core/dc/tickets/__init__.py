"""The DC's part in tickets."""
