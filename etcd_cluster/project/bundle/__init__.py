"""Collects and installs everything that a site without internet access needs."""
