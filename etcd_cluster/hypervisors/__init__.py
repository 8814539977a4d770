"""Inspects libvirt hypervisors and their VMs with virsh."""
