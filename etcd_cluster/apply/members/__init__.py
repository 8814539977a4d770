"""Adds, promotes and removes members, and checks their hosts before a removal."""
