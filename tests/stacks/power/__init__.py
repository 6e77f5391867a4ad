"""Fencing through Proxmox, vCenter, Redfish and libvirt. The real agents call stand-ins that switch the lab's hosts."""
