"""PostgreSQL under PAF, pgsql and Patroni."""
