"""Changes and checks of the configuration that several commands share."""
