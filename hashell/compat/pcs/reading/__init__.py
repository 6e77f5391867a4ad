"""The commands of pcs that only show something, in the forms that scripts and configuration management read."""
