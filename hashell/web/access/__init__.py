"""Who may use the web service: passwords, access tokens and TLS."""
