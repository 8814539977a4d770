"""The resources for certificate authorities (CAs), keys and certificates."""
