"""The commands of the shell, one file for each family. The path of a file is its command line."""
