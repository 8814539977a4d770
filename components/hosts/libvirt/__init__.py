"""The resources for libvirt VMs, with their volumes and cloud-init documents."""
