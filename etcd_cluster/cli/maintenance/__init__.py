"""The commands that defragment members, free space and reboot hosts."""
