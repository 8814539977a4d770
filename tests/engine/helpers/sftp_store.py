"""A machine as SFTP server for backups."""

STORE = "m4"
# Creates the user `keeper`, whose private key is /root/keeper.
CREATE_USER = """
useradd --create-home --shell /bin/sh keeper
install -d -m 0700 -o keeper /home/keeper/.ssh
ssh-keygen -q -t ed25519 -N '' -f /root/keeper
install -m 0600 -o keeper /root/keeper.pub /home/keeper/.ssh/authorized_keys
"""
