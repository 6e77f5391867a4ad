"""The files of the store, and how damage to them is found."""
