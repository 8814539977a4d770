"""The base class of components, and helpers for Outputs and private files."""
