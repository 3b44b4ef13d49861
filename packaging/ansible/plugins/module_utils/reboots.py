"""The proof that an unfinished run of `reboot` has already rebooted this host.

Only a proof lets a run skip a host, so a mark that is lost or in doubt costs a second reboot and nothing else.
"""
import hashlib
import json
import os
import time
from typing import List

from .packages import list_installed
from .programs import Host
from .roles import read, write

MARK = "/var/lib/daos-ansible/reboot"
VALID_SECONDS = 24 * 3600


def boot_id() -> str:
    return read("/proc/sys/kernel/random/boot_id").strip()


def fingerprint(host: Host) -> str:
    """Of what a reboot would load. GRUB writes to grubenv at each boot."""
    paths = [os.path.join(directory, name) for directory, _, names in os.walk("/boot") for name in names]
    files = sorted((path, os.lstat(path).st_mtime) for path in paths if not path.endswith(("grubenv", "random-seed")))
    return hashlib.sha256(json.dumps([files, list_installed(host)]).encode()).hexdigest()


def mark(host: Host, selection: List[str]) -> None:
    write(MARK, json.dumps({"boot_id": boot_id(), "software": fingerprint(host), "selection": selection}))


def rebooted_with(host: Host) -> List[str]:
    """The servers of the run that has rebooted this host. Empty without a proof."""
    try:
        found = json.loads(read(MARK))
    except ValueError:
        return []
    is_proof = (0 <= time.time() - os.stat(MARK).st_mtime < VALID_SECONDS and found["boot_id"] != boot_id() and
                found["software"] == fingerprint(host))
    return list(found["selection"]) if is_proof else []
