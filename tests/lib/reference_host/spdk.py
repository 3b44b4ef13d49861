"""SPDK in one process, the helper's or an engine's. What it opens stays open until the process ends."""
import fcntl
import os

import hardware
import kernel
import lab

LOCK_PREFIX = "/var/tmp/spdk_pci_lock_"


class Environment:
    def __init__(self, with_vmd):
        """DPDK, eal_hugepage_info_init and alloc_seg: it needs hugepages, and creates their files."""
        if not any(map(kernel.hugepages, hardware.NODES)):
            raise lab.Refusal("failed to init spdk env: no free hugepages reported")
        if not os.access("/dev/hugepages", os.W_OK):
            raise lab.Refusal("failed to init spdk env: /dev/hugepages: Permission denied")
        self.with_vmd = with_vmd
        self.groups, self.locks = {}, {}

    def can_see(self, slot):
        """DPDK, rte_pci_map_device: only with a user-space driver. SPDK, spdk_vmd_init: behind a VMD only after it."""
        drivers = ["vfio-pci", "uio_pci_generic"] if os.geteuid() == 0 else ["vfio-pci"]
        return (kernel.driver_of(slot.endpoint) in drivers and hardware.drive_in(slot) is not None
                and (self.with_vmd or slot.endpoint not in hardware.VMDS))

    def attach(self, slot):
        """Returns whether this process has the drive now. SPDK, spdk_pci_device_claim: the lock file is private."""
        if not self.can_see(slot):
            return False
        try:
            if slot.endpoint not in self.groups and kernel.driver_of(slot.endpoint) == "vfio-pci":
                self.groups[slot.endpoint] = kernel.open_group(slot.endpoint)
            self.locks[slot] = os.open(LOCK_PREFIX + slot.address, os.O_RDWR | os.O_CREAT, 0o600)
            fcntl.lockf(self.locks[slot], fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            lab.record("violation", "busy drive", slot.address)
            return False
        except (PermissionError, FileNotFoundError):
            return False
        return True

    def detach(self, slot):
        """SPDK, spdk_pci_device_unclaim. A VMD stays open."""
        os.close(self.locks.pop(slot))
        lab.remove(LOCK_PREFIX + slot.address)
        if slot.address in self.groups:
            self.groups.pop(slot.address).close()


def remove_locks(endpoints):
    """Upstream's lib/spdk/nvme.go, cleanLockfiles: it does not ask whether a process holds the lock."""
    paths = [LOCK_PREFIX + slot.address for slot in hardware.SLOTS.values() if slot.endpoint in endpoints]
    removed = []
    for path in paths:
        try:
            with open(path, "r+") as file:
                os.unlink(path)
                removed.append(path)
                os.lockf(file.fileno(), os.F_TEST, 0)
        except FileNotFoundError:
            continue
        except (BlockingIOError, PermissionError):
            lab.record("violation", "removal of a held lock", path)
    return removed
