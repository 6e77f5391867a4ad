"""Files that the images get."""
