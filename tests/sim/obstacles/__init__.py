"""A command says what keeps it from its effect."""
