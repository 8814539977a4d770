"""The commands that defragment members, free space, restart members and reboot hosts."""
