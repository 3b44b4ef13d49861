"""SPDK's scripts/setup.sh, as upstream's src/control/server/init/setup_spdk.sh runs it."""
import os
import pwd
import re

import hardware
import kernel
import lab


def with_signature(endpoints):
    """get_used_bdf_block_devs, and block_in_use in common.sh: anything that blkid knows counts."""
    paths = {hardware.media_path(hardware.SLOTS[address]): address
             for address in endpoints if kernel.driver_of(address) == "nvme"}
    found = lab.run("blkid", "-c", "/dev/null", "-o", "device", *paths, check=False) if paths else ""
    return {paths[path] for path in found.split()}


def collect_devices(allowed, blocked):
    """collect_devices: an empty list allows every drive but no VMD. A skipped device is no error."""
    chosen = [address for address in hardware.ENDPOINTS
              if address in (allowed or hardware.SLOTS) and address not in blocked
              and os.path.exists(f"{kernel.PCI}/{address}")]
    return sorted(set(chosen) - with_signature(chosen))


def probe_driver(addresses, driver):
    """probe_driver: a device that has the driver is left alone."""
    changing = [address for address in addresses if kernel.driver_of(address) != driver]
    if changing:
        lab.record("action", "bind", {"driver": driver or "none", "devices": changing})
    # configure_linux_pci: drives are unbound together, and VMDs in turn.
    times = {address: kernel.unbind_seconds(address) for address in changing}
    lab.spend(max((times[address] for address in times if address not in hardware.VMDS), default=0)
              + sum(times[address] for address in times if address in hardware.VMDS))
    for address in changing:
        kernel.bind(address, driver)


def wanted_hugepages(count, nodes):
    """configure_linux_hugepages: without nodes, the count is the host's, and the kernel spreads what is missing."""
    if not nodes:
        missing = count - sum(map(kernel.hugepages, hardware.NODES))
        return {node: kernel.hugepages(node) + missing // len(hardware.NODES) for node in hardware.NODES}
    wanted = {}
    for entry in nodes.split(","):
        if match := re.fullmatch(r"nodes_hp\[(\d+)\]=(\d+)", entry):
            wanted[int(match[1])] = int(match[2])
        elif entry.isdigit():
            wanted[int(entry)] = count
    return wanted


def allocate_hugepages(count, nodes):
    """check_hugepages_alloc: it never shrinks. setup_spdk.sh ignores its failure."""
    for node, pages in wanted_hugepages(count, nodes).items():
        if node in hardware.NODES and pages > kernel.hugepages(node):
            lab.record("action", "hugepages", {"node": node, "pages": pages})
            kernel.set_hugepages(node, pages)


def give_files(addresses, user):
    """linux_bind_driver gives the user the groups. setup_spdk.sh adds the hugepages, and opens all groups to all."""
    for account in pwd.getpwall():
        if account.pw_name == user:
            for path in filter(os.path.exists, ["/dev/hugepages", *map(kernel.vfio_path, addresses)]):
                os.chown(path, account.pw_uid, -1)
    for name in os.listdir("/dev/vfio"):
        os.chmod(f"/dev/vfio/{name}", 0o666)


def configure(allowed, blocked, driver, user="", count=1024, nodes=""):
    """configure_linux"""
    addresses = collect_devices(allowed, blocked)
    probe_driver(addresses, driver)
    allocate_hugepages(count, nodes)
    give_files(addresses, user)


def reset(allowed, blocked):
    """reset_linux: the hugepages stay."""
    probe_driver(collect_devices(allowed, blocked), "vmd" if hardware.VMDS else "nvme")
