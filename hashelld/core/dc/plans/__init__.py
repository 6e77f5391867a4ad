"""When the DC plans: what is a reason, how soon, and what if planning is slow, fails or never settles."""
