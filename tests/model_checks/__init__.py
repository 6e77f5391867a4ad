"""Small models of rules of hashelld-safety(7), of which spin visits every state."""
