"""Explains a preview: what changed, why members restart, and what can cause harm."""
