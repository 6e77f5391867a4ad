"""`cluster reconfigure`: gives all nodes another hashelld.toml while their resources run.

- Transient attributes, including promotion scores, outlast the restart.
- The command refuses if an operation does not end within 15 s. For a service that keeps failing, it enters maintenance
  anyway, and lets the current attempt end.
- It rolls back if a resource is not found where it ran, after Ctrl-C or SIGTERM, and if another node dies. In the last
  case the maintenance stays on, because that node may still run resources. It also stays on if its end would move or
  stop a healthy resource.
- Without its terminal, the command goes on, and reports failures to the system log.
"""
