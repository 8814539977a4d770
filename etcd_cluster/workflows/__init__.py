"""What the commands do, such as a restore or a reboot, from the first check to the result."""
