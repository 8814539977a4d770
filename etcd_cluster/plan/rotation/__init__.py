"""Plans the rotation of certificate authorities (CAs)."""
