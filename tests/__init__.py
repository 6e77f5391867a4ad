import hashelld.linux_only  # noqa: F401 - ends the program on other systems
