"""What is a secret, and how it is replaced by stars: by its name, in texts, and in typed values."""
