"""The resources that upload files to hosts and install systemd units there."""
