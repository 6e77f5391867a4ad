"""`hashell.connect()`: the cluster in a Python program. hashell-api(7) says what is promised."""
