"""MariaDB Galera."""
