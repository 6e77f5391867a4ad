"""`resource rebuild`: a node becomes a PostgreSQL standby, with a new copy of the primary's data."""
