"""General helpers for text, units, names and immutable records."""
