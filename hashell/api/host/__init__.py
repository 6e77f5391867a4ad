"""--host: runs a command line on another machine by ssh, with the files and the terminal of this one."""
