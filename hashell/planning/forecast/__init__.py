"""What would follow from a change: the preview of its plan, and what stops or is fenced."""
