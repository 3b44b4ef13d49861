"""The state of the kernel that changes while the host runs: drivers, device files and hugepages."""
import fcntl
import os

import hardware
import lab

PCI = "/sys/bus/pci/devices"
NODE = "/sys/devices/system/node/node"
HUGEPAGES = f"hugepages/hugepages-{hardware.HUGEPAGE_KIB}kB"


def attributes(directory, **values):
    for name, value in values.items():
        lab.write(f"{directory}/{name}", value)


def link(path, target):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    os.makedirs(target, exist_ok=True)
    lab.remove(path)
    os.symlink(os.path.relpath(os.path.realpath(target), os.path.realpath(os.path.dirname(path))), path)


def remove_tree(path):
    import shutil  # as in lab.run()
    shutil.rmtree(path, ignore_errors=True)


def processors_of(node):
    """Each core has two threads. The numbers go round the nodes."""
    return range(node, 2 * hardware.CORES, len(hardware.NODES))


def processor_mask(processors):
    return sum(1 << number for number in processors).to_bytes(hardware.CORES // 4, "big").hex(",", 4)


def add_pci_device(directory, socket, space):
    node = hardware.node_of(socket)
    attributes(directory, vendor=f"0x{space[1::-1].hex()}", device=f"0x{space[3:1:-1].hex()}", numa_node=node,
               local_cpus=processor_mask(processors_of(node)), **{"class": f"0x{space[11:8:-1].hex()}"})
    with open(f"{directory}/config", "wb") as file:
        file.write(space)
    link(f"{directory}/subsystem", "/sys/bus/pci")
    link(f"{PCI}/{os.path.basename(directory)}", directory)


def port_directory(bus):
    """The root port that leads to a bus."""
    return f"/sys/devices/pci0000:{bus & 0xf0:02x}/0000:{bus & 0xf0:02x}:{bus & 0xf:02x}.0"


def add_class_device(kind, directory, **values):
    attributes(directory, **values)
    link(f"/sys/class/{kind}/{os.path.basename(directory)}", directory)
    link(f"{directory}/subsystem", f"/sys/class/{kind}")
    if "/virtual/" not in directory:
        link(f"{directory}/device", os.path.dirname(directory).removesuffix(f"/{kind}"))


def add_block_device(directory, number, size):
    add_class_device("block", directory, dev=number, size=size // 512, ro=0)
    os.makedirs(f"{directory}/holders", exist_ok=True)
    link(f"/sys/block/{os.path.basename(directory)}", directory)
    link(f"/sys/dev/block/{number}", directory)


def block_number(slot):
    device = os.stat(hardware.media_path(slot)).st_rdev
    return f"{os.major(device)}:{os.minor(device)}" if device else f"4000:{slot.number}"


def add_controller(slot):
    name = f"nvme{slot.number}"
    directory = f"{PCI}/{slot.kernel_address}/nvme/{name}"
    add_class_device("nvme", directory, state="live", model=hardware.MODEL, firmware_rev=hardware.FIRMWARE,
                     serial=hardware.drive_in(slot)["serial"], address=slot.kernel_address, transport="pcie")
    add_block_device(f"{directory}/{name}n1", block_number(slot), hardware.DRIVE_BYTES)
    attributes(f"{directory}/{name}n1", nsid=1)
    os.symlink(hardware.media_path(slot), f"/dev/{name}n1")


def remove_controller(slot):
    name = f"nvme{slot.number}"
    for path in (f"/dev/{name}n1", f"/sys/class/nvme/{name}", f"/sys/class/block/{name}n1", f"/sys/block/{name}n1",
                 f"/sys/dev/block/{block_number(slot)}"):
        lab.remove(path)
    remove_tree(f"{PCI}/{slot.kernel_address}/nvme")


def add_drive(slot):
    if slot.endpoint not in hardware.VMDS:
        parent = port_directory(int(slot.address[5:7], 16))
    elif driver_of(slot.endpoint) == "vmd":
        parent = f"{PCI}/{slot.endpoint}/pci{slot.kernel_address[:5]}:00"
    else:
        return  # only the VMD's driver sees behind it
    add_pci_device(f"{parent}/{slot.kernel_address}", slot.socket, hardware.config_space())
    add_to_group(slot.kernel_address, slot.endpoint)
    set_driver_link(slot.kernel_address, "nvme")
    add_controller(slot)


def remove_drive(slot):
    remove_controller(slot)
    if slot.endpoint == slot.address:
        lab.remove(vfio_path(slot.endpoint))
    set_driver_link(slot.kernel_address, None)
    directory = os.path.realpath(f"{PCI}/{slot.kernel_address}")
    lab.remove(f"{PCI}/{slot.kernel_address}")
    remove_tree(directory)


def group_of(endpoint):
    return 20 + list(hardware.ENDPOINTS).index(endpoint)


def add_to_group(address, endpoint):
    link(f"{PCI}/{address}/iommu_group", f"/sys/kernel/iommu_groups/{group_of(endpoint)}")


def vfio_path(endpoint):
    return f"/dev/vfio/{group_of(endpoint)}"


def open_group(endpoint):
    """Linux, vfio_group_fops_open: a second open fails. The file's own mode decides who may open it."""
    file = open(vfio_path(endpoint), "r+")
    fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    return file


def driver_of(address):
    try:
        return os.path.basename(os.readlink(f"{PCI}/{address}/driver"))
    except FileNotFoundError:
        return None


def set_driver_link(address, driver):
    lab.remove(f"/sys/bus/pci/drivers/{driver_of(address)}/{address}")
    lab.remove(f"{PCI}/{address}/driver")
    if driver:
        link(f"{PCI}/{address}/driver", f"/sys/bus/pci/drivers/{driver}")
        link(f"/sys/bus/pci/drivers/{driver}/{address}", f"{PCI}/{address}")


def state_path(slot):
    return f"/sys/class/nvme/nvme{slot.number}/state"


def unbind_seconds(endpoint):
    """Linux, nvme_remove: it shuts the drive down. vmd_remove does that for one drive after another."""
    drives = sum(driver_of(slot.kernel_address) == "nvme" for slot in hardware.slots_of(endpoint))
    return drives * hardware.SHUTDOWN_SECONDS


def unbind(endpoint):
    while any(lab.read(state_path(slot)) == "connecting" for slot in hardware.slots_of(endpoint)):
        lab.take_time()  # Linux, nvme_remove: it waits for the start of the controller
    if driver_of(endpoint) == "vfio-pci":
        try:
            open_group(endpoint).close()
        except BlockingIOError:  # Linux, vfio_unregister_group_dev: it waits until the process has closed the device
            lab.record("violation", "unbind of a busy drive", endpoint)
            raise lab.Refusal(f"the unbind of {endpoint} would hang, because a process has it open")
        lab.remove(vfio_path(endpoint))
    for slot in hardware.slots_of(endpoint):
        (remove_drive if endpoint in hardware.VMDS else remove_controller)(slot)
    set_driver_link(endpoint, None)


def bind(endpoint, driver):
    unbind(endpoint)
    if driver == "vfio-pci":
        os.close(os.open(vfio_path(endpoint), os.O_CREAT, 0o600))
    set_driver_link(endpoint, driver)
    for slot in hardware.slots_of(endpoint):
        if driver == "vmd":
            add_drive(slot)
        elif driver == "nvme":
            add_controller(slot)


def hugepages(node):
    return int(lab.read(f"{NODE}{node}/{HUGEPAGES}/nr_hugepages", "0"))


def memory_lines(total_kib, pages):
    free_kib = total_kib * 99 // 100 - pages * hardware.HUGEPAGE_KIB
    return [f"MemTotal: {total_kib:12} kB", f"MemFree: {free_kib:12} kB", f"MemAvailable: {free_kib:12} kB",
            f"HugePages_Total: {pages:8}", f"HugePages_Free: {pages:8}", "HugePages_Surp: 0"]


def set_hugepages(node, pages):
    """Like the kernel, it allocates what it can."""
    pages = min(pages, hardware.MEMORY_KIB_PER_NODE * 9 // 10 // hardware.HUGEPAGE_KIB)
    attributes(f"{NODE}{node}/{HUGEPAGES}", nr_hugepages=pages, free_hugepages=pages)
    lines = memory_lines(hardware.MEMORY_KIB_PER_NODE, pages)
    lab.write(f"{NODE}{node}/meminfo", "\n".join(f"Node {node} {line}" for line in lines if "Available" not in line))

    total = sum(map(hugepages, hardware.NODES))
    attributes(f"/sys/kernel/mm/{HUGEPAGES}", nr_hugepages=total, free_hugepages=total)
    lines = memory_lines(hardware.MEMORY_KIB_PER_NODE * len(hardware.NODES), total)
    with open(f"{lab.LAB}/meminfo", "r+") as file:  # in place, because it is mounted on /proc/meminfo
        print(*lines, "HugePages_Rsvd: 0", f"Hugepagesize: {hardware.HUGEPAGE_KIB} kB", sep="\n", file=file)
