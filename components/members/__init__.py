"""Installs the release, settings and credentials of each member on its host."""
