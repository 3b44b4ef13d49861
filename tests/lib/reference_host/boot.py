"""Gives the host the /sys, /dev and /run that it has after a boot."""
import glob
import os
import shutil
import stat

import hardware
import kernel
import lab

CHARACTER_DEVICES = {"null": 3, "zero": 5, "full": 7, "random": 8, "urandom": 9}


def add_processors():
    everyone, nodes = f"0-{2 * hardware.CORES - 1}", f"0-{hardware.NODES[-1]}"
    kernel.attributes("/sys/devices/system/cpu", possible=everyone, present=everyone, online=everyone)
    kernel.attributes("/sys/devices/system/node", possible=nodes, online=nodes)
    for node, socket in enumerate(hardware.SOCKET_OF_NODE):
        own = kernel.processors_of(node)
        package = kernel.processor_mask(number for other in hardware.NODES for number in kernel.processors_of(other)
                                        if hardware.SOCKET_OF_NODE[other] == socket)
        kernel.attributes(f"{kernel.NODE}{node}", cpumap=kernel.processor_mask(own), cpulist=",".join(map(str, own)))
        kernel.set_hugepages(node, 0)
        for number in own:
            core = number % hardware.CORES
            threads = f"{core},{core + hardware.CORES}"
            kernel.attributes(f"/sys/devices/system/cpu/cpu{number}/topology", physical_package_id=socket, core_id=core,
                              core_cpus=kernel.processor_mask([core, core + hardware.CORES]), package_cpus=package,
                              core_cpus_list=threads, thread_siblings_list=threads)


def add_root_ports(socket):
    """Eight are for drives, and the last is for the fabric."""
    for bus in range(hardware.ROOT_BUS[socket] + 1, hardware.ROOT_BUS[socket] + 10):
        kernel.add_pci_device(kernel.port_directory(bus), socket, hardware.config_space(0x8086, 0x347a, 0x060400, bus))
        kernel.attributes(kernel.port_directory(bus), secondary_bus_number=bus, subordinate_bus_number=bus)


def add_infiniband(socket):
    bus = hardware.ROOT_BUS[socket] + 9
    adapter = f"{kernel.port_directory(bus)}/0000:{bus:02x}:00.0"
    kernel.add_pci_device(adapter, socket, hardware.config_space(0x15b3, 0x101b, 0x020700))
    kernel.set_driver_link(os.path.basename(adapter), "mlx5_core")
    kernel.add_class_device("net", f"{adapter}/net/ib{socket}", type=32, operstate="up", dev_port=0, speed=200000)
    kernel.add_class_device("infiniband", f"{adapter}/infiniband/mlx5_{socket}", node_type="1: CA")
    kernel.attributes(f"{adapter}/infiniband/mlx5_{socket}/ports/1", state="4: ACTIVE", link_layer="InfiniBand")


def add_drives():
    for endpoint, socket in hardware.ENDPOINTS.items():
        if endpoint in hardware.VMDS:
            kernel.add_pci_device(f"/sys/devices/pci{endpoint[:7]}/{endpoint}", socket,
                                  hardware.config_space(0x8086, 0x28c0, 0x010400))
            kernel.add_to_group(endpoint, endpoint)
            kernel.set_driver_link(endpoint, "vmd")
        for slot in hardware.slots_of(endpoint):
            kernel.add_drive(slot)


def add_disk(parent, name):
    """One of the loop devices that init holds."""
    number = lab.read(f"{lab.LAB}/disks/{name}.number")
    os.mknod(f"/dev/{name}", stat.S_IFBLK | 0o600, os.makedev(*map(int, number.split(":"))))
    lab.record("identity", name, os.stat(f"/dev/{name}").st_rdev)
    kernel.add_block_device(f"{parent}/block/{name}", number, os.path.getsize(f"{lab.LAB}/disks/{name}"))


def add_persistent_memory(socket):
    region, module = f"/sys/devices/ndbus0/region{socket}", f"/sys/devices/ndbus0/nmem{socket}"
    namespace = f"{region}/namespace{socket}.0"
    kernel.attributes(f"{module}/nfit", handle=hex(socket << 12))
    kernel.attributes(region, mapping0=f"nmem{socket},0,{hardware.PMEM_BYTES},0")
    kernel.attributes(namespace, numa_node=hardware.node_of(socket))
    for directory in region, module, namespace:
        kernel.link(f"/sys/bus/nd/devices/{os.path.basename(directory)}", directory)
    add_disk(namespace, f"pmem{socket}")
    kernel.attributes(f"/sys/block/pmem{socket}/queue", dax=1)


def add_device_files():
    for name, minor in CHARACTER_DEVICES.items():
        os.mknod(f"/dev/{name}", stat.S_IFCHR, os.makedev(1, minor))
        os.chmod(f"/dev/{name}", 0o666)
    for name, target in {"fd": "", "stdin": "/0", "stdout": "/1", "stderr": "/2"}.items():
        os.symlink(f"/proc/self/fd{target}", f"/dev/{name}")
    lab.write("/dev/vfio/vfio")
    os.chmod("/dev/vfio/vfio", 0o666)
    os.mkdir("/dev/hugepages")
    os.mkdir("/dev/shm")
    os.chmod("/dev/shm", 0o1777)


def boot():
    for path in glob.glob("/mnt/*") + glob.glob("/var/daos/*"):
        while os.path.ismount(path):
            lab.run("umount", path)
    for path in "/sys", "/dev", "/run":
        lab.run("mount", "-nt", "tmpfs", "-o", "mode=755", "none", path)
    add_device_files()
    os.mkdir("/run/daos_server")
    shutil.chown("/run/daos_server", "daos_server", "daos_server")

    lab.write("/sys/class/iommu/dmar0/uevent")
    lab.write("/sys/kernel/mm/transparent_hugepage/enabled", "always madvise [never]")
    kernel.add_class_device("net", "/sys/devices/virtual/net/lo", type=772, operstate="unknown")
    add_processors()
    for socket in hardware.SOCKETS:
        add_root_ports(socket)
        add_infiniband(socket)
        if "pmem" in hardware.VARIANTS:
            add_persistent_memory(socket)
    add_drives()
    if "metadata-device" in hardware.VARIANTS:
        add_disk("/sys/devices/platform/sata", "sdb")
