"""Checks that a host cannot change the machine. The harness deletes and kills as root."""

import json
import os
import re
import stat
from pathlib import Path

FORBIDDEN_CAPABILITIES = {16: "sys_module", 17: "sys_rawio", 22: "sys_boot", 25: "sys_time",
                          27: "mknod"}


def foreign_disks(nodes: dict[str, os.stat_result], own_numbers: str) -> list[str]:
    return [f"{name} is a disk of the machine" for name, node in nodes.items()
            if stat.S_ISBLK(node.st_mode) and str(node.st_rdev) not in own_numbers.split()]


def problems() -> list[str]:
    machine = json.loads(Path("/etc/lab/machine.json").read_text())
    found = [f"shares the namespace {name}" for kind in ("mnt", "net", "pid", "ipc", "uts")
             if (name := os.readlink(f"/proc/self/ns/{kind}")) in machine]
    read_only = set()
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        _, _, device, _, point, options = line.split()[:6]
        if device in machine:
            found.append(f"{point} is a file system of the machine")
        if "ro" in options.split(","):
            read_only.add(point)
    found += [f"{point} is writable" for point in {"/sys", "/proc/sys"} - read_only]
    found += foreign_disks({str(node): node.lstat() for node in Path("/dev").iterdir()},
                           Path("/etc/lab/drives").read_text())
    found += [f"has the interface {name}" for name in os.listdir("/sys/class/net")
              if Path("/sys/class/net", name, "device").exists()]
    bounding = re.findall(r"CapBnd:\s*(\w+)", Path("/proc/self/status").read_text())[0]
    found += [f"has the capability {name}" for bit, name in FORBIDDEN_CAPABILITIES.items()
              if int(bounding, 16) >> bit & 1]
    return found
