"""Collects the facts for a bug report, and anonymizes them."""
