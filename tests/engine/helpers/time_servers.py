"""What a container machine needs to run chrony."""

# Debian's unit needs the capability to set the clock, which a container does not have. With `-x`, chrony sets no clock.
CHRONY_IN_A_CONTAINER = """\
mkdir -p /etc/systemd/system/chrony.service.d
printf '[Unit]\\nConditionCapability=\\n[Service]\\nEnvironmentFile=\\nEnvironment=DAEMON_OPTS=-x\\n' \
  >/etc/systemd/system/chrony.service.d/container.conf
systemctl daemon-reload
"""
