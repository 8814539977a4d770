"""The configuration schema, and the rules that validate a configuration."""
