"""The machine's memory, and the memory that a host believes it has."""

import re
import sys
import time
from pathlib import Path

GIB = 1 << 30
RESERVE_BYTES = 2 * GIB


def field_bytes(name: str) -> int:
    found = re.search(rf"^{name}: +(\d+)", Path("/proc/meminfo").read_text(), re.M)
    assert found
    return int(found[1]) * 1024


def is_short(engines: int) -> bool:
    """Whether a lab must end. The largest lab ends first."""
    return field_bytes("MemAvailable") < (3 + engines) * GIB // 4


def wait_for(size_bytes: int) -> None:
    """Waits for other labs to end. A lab that can never fit starts at once and ends itself."""
    wanted = size_bytes + RESERVE_BYTES
    if field_bytes("MemAvailable") < wanted < field_bytes("MemTotal"):
        print(f"waiting for {wanted // GIB} GiB of free memory", file=sys.stderr)
        while field_bytes("MemAvailable") < wanted:
            time.sleep(2)


def host_meminfo(engines: int, ramdisk_gib: int) -> str:
    """A server sizes its ramdisks from this: each engine gets a little over ramdisk_gib."""
    size_kib = (4 + (1 + ramdisk_gib) * engines) * GIB // 1024
    return re.sub(r"^(Mem(?:Total|Free|Available):).*", rf"\1 {size_kib:14} kB",
                  Path("/proc/meminfo").read_text(), flags=re.M)
