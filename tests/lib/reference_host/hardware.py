"""The parts of the host in its variant, and the drives that are in its slots."""
import json
from collections import namedtuple

import lab

KNOWN_VARIANTS = {"plain", "vmd", "metadata-device", "snc", "snc-interleaved", "pmem", "system-disk"}
VARIANTS = set(lab.read(f"{lab.LAB}/variants").split())

SOCKETS = (0, 1)
if "snc-interleaved" in VARIANTS:  # as hwloc's recording of a PowerEdge R740, memorysidecaches
    SOCKET_OF_NODE = [0, 1, 0, 1]
elif "snc" in VARIANTS:
    SOCKET_OF_NODE = [0, 0, 1, 1]
else:
    SOCKET_OF_NODE = [0, 1]
NODES = range(len(SOCKET_OF_NODE))
CORES = 64
CORES_PER_NODE = CORES // len(NODES)
MEMORY_KIB_PER_NODE = 527600000 // len(NODES)
HUGEPAGE_KIB = 2048
ROOT_BUS = (0x30, 0xb0)  # of each socket

MODEL, FIRMWARE, DRIVE_BYTES = "INTEL SSDPF2KX076TZ", "JCV10300", 7681501126656
READY_SECONDS, SHUTDOWN_SECONDS = 2, 14  # of a drive; upstream measured the latter for 16 TB (DAOS-10174)
PMEM_BYTES = 1 << 30

# address is SPDK's and the configuration's. endpoint is the device that gets a user-space driver: the drive or its VMD.
Slot = namedtuple("Slot", "number socket address kernel_address endpoint")


def node_of(socket):
    """The NUMA node with a socket's PCI devices."""
    return SOCKET_OF_NODE.index(socket)


def make_slot(number):
    socket, position = divmod(number, 8)
    if "vmd" not in VARIANTS:
        address = f"0000:{ROOT_BUS[socket] + 1 + position:02x}:00.0"
        return Slot(number, socket, address, address, address)
    vmd, port = divmod(number, 4)
    bus, behind = (0x4a, 0x5d, 0xc9, 0xd7)[vmd], f"{2 * port + 1:02x}:00.0"
    return Slot(number, socket, f"{bus:02x}0505:{behind}", f"1000{vmd}:{behind}", f"0000:{bus:02x}:05.5")


SLOTS = {slot.address: slot for slot in map(make_slot, range(16))}
ENDPOINTS = {slot.endpoint: slot.socket for slot in SLOTS.values()}
VMDS = set(ENDPOINTS) - set(SLOTS)


def endpoint_of(address):
    return SLOTS[address].endpoint if address in SLOTS else address


def slots_of(endpoint):
    """Leaves out the empty ones."""
    return [slot for slot in SLOTS.values() if slot.endpoint == endpoint and drive_in(slot)]


def drive_in(slot):
    """The serial number and the health of the drive, or None."""
    return json.loads(lab.read(f"{lab.LAB}/slots/{slot.address}", "null"))


def serial_in(slot):
    return (drive_in(slot) or {}).get("serial")


def set_drive(slot, drive):
    lab.write(f"{lab.LAB}/slots/{slot.address}", json.dumps(drive))


def media_path(slot):
    """The contents that the kernel shows, which only root can read."""
    return f"{lab.LAB}/media/{slot.address}"


def blobstore_path(slot):
    """Holds the UUID that an engine has written to the first block."""
    return f"{lab.LAB}/blobstores/{slot.address}"


def config_space(vendor=0x8086, device=0x0b60, pci_class=0x010802, secondary_bus=None):
    """A PCI header with an Express capability for four lanes at 16 GT/s. The defaults are a drive's."""
    space = bytearray(256)
    space[0:4] = vendor.to_bytes(2, "little") + device.to_bytes(2, "little")
    space[9:12] = pci_class.to_bytes(3, "little")
    space[0x06], space[0x34] = 0x10, 0x40  # there is a list of capabilities, and where
    space[0x40], space[0x42] = 0x10, 2  # Express, version 2
    space[0x4c] = space[0x52] = 0x44  # the link's capability and status
    if secondary_bus is not None:
        space[0x0e] = 1  # a bridge
        space[0x18:0x1b] = secondary_bus & 0xf0, secondary_bus, secondary_bus
    return bytes(space)
