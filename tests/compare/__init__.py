"""One scenario runs on hashelld and on a real Pacemaker, and what their agents experience is compared."""
