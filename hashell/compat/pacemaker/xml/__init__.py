"""Searches and changes of a CIB's XML tree, for `cibadmin` and `crm_diff`."""
