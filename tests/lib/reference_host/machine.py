"""usage: machine.py COMMAND [ARGUMENT...]

What a person or a fault does to the machine. README.md lists the commands.
"""
import json
import os
import signal
import stat
import sys

import hardware
import kernel
import lab
from boot import boot


def engine_config(socket):
    scm = {"class": "ram", "scm_mount": f"/mnt/daos{socket}"}
    nvme = {"class": "nvme", "bdev_list": [address for address, on in hardware.ENDPOINTS.items() if on == socket]}
    if "pmem" in hardware.VARIANTS:
        scm.update({"class": "dcpm", "scm_list": [f"/dev/pmem{socket}"]})
    else:
        nvme["bdev_roles"] = ["wal", "meta", "data"]
    return {"targets": hardware.CORES_PER_NODE // 2, "nr_xs_helpers": hardware.CORES_PER_NODE // 8,
            "pinned_numa_node": hardware.node_of(socket), "fabric_iface": f"ib{socket}",
            "fabric_iface_port": 31416 + 1000 * socket, "log_file": f"/var/log/engine{socket}.log",
            "env_vars": ["DAOS_DTX_BATCHED_ULT_MAX=0"], "storage": [scm, nvme]}


def configure():
    """JSON is YAML too, and tests can edit it with jq."""
    common = {"name": "daos_server", "transport_config": {"allow_insecure": True}}
    server = {**common, "mgmt_svc_replicas": ["127.0.0.1"], "provider": "ofi+verbs;ofi_rxm",
              "control_log_file": "/var/log/server.log", "control_log_mask": "DEBUG",
              "disable_engine_corrections": True,  # the stand-in has none of the functions that they wrap
              "engines": [engine_config(socket) for socket in hardware.SOCKETS]}
    if "metadata-device" in hardware.VARIANTS:
        server["control_metadata"] = {"path": "/var/daos/meta", "device": "/dev/sdb"}
    elif "pmem" not in hardware.VARIANTS:
        server["control_metadata"] = {"path": "/var/daos/meta"}
    lab.write("/etc/daos/daos_server.yml", json.dumps(server, indent=1))
    lab.write("/etc/daos/daos_control.yml", json.dumps({**common, "hostlist": ["127.0.0.1"]}, indent=1))


def new_drive(slot, serial):
    with open(hardware.media_path(slot), "w") as media:
        media.truncate(16 << 20)
        os.fchmod(media.fileno(), 0o600)
    lab.remove(hardware.blobstore_path(slot))
    hardware.set_drive(slot, {"serial": serial, "health": {"temperature": 300, "power_on_hours": 1000}})


def use_loop_device(slot):
    major, minor = map(int, lab.read(f"{lab.LAB}/disks/system.number").split(":"))
    os.unlink(hardware.media_path(slot))
    os.mknod(hardware.media_path(slot), stat.S_IFBLK | 0o600, os.makedev(major, minor))


def init():
    if hardware.VARIANTS - hardware.KNOWN_VARIANTS:
        sys.exit(f"the variants are {sorted(hardware.KNOWN_VARIANTS)}")
    for slot in hardware.SLOTS.values():
        new_drive(slot, f"FIRST{slot.number:02}")
    if "system-disk" in hardware.VARIANTS:
        use_loop_device(hardware.make_slot(0))
    configure()
    boot()
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # the kernel then reaps orphans
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # and kills all other processes
    lab.write(f"{lab.LAB}/addresses", "\n".join(hardware.SLOTS))
    while True:
        signal.pause()


def pull(address):
    hardware.set_drive(hardware.SLOTS[address], None)
    kernel.remove_drive(hardware.SLOTS[address])


def insert(address, serial="SPARE"):
    new_drive(hardware.SLOTS[address], serial)
    kernel.add_drive(hardware.SLOTS[address])


def health(address, counter, value):
    drive = hardware.drive_in(hardware.SLOTS[address])
    drive["health"][counter] = json.loads(value)
    hardware.set_drive(hardware.SLOTS[address], drive)


def late(address, seconds):
    """Returns at once. The controller shows its namespace only when it has started."""
    slot = hardware.SLOTS[address]
    lab.write(kernel.state_path(slot), "connecting")
    os.unlink(f"/dev/nvme{slot.number}n1")
    if os.fork() == 0:
        os.closerange(0, 256)
        lab.who = "kernel"
        lab.spend(float(seconds))
        lab.pass_gate("ready")
        lab.write(kernel.state_path(slot), "live")
        os.symlink(hardware.media_path(slot), f"/dev/nvme{slot.number}n1")


def fail(address):
    health(address, "bio_write_errs", "1000")


if __name__ == "__main__":
    if os.uname().nodename != "reference" or not os.path.isdir(lab.LAB):
        sys.exit("this runs only on the reference host")
    os.umask(0o022)
    commands = init, boot, configure, pull, insert, health, fail, late, kernel.bind
    {command.__name__: command for command in commands}[sys.argv[1]](*sys.argv[2:])
