"""Where output leaves: secrets become stars, and control characters are taken out."""
