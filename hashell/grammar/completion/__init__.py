"""What Tab offers, at the prompt and in bash, zsh and fish. It begins in `complete`."""
