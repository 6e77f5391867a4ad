"""The trial of the port, and the rules of firewalld and ufw."""
