"""The drives of a lab: loop devices on sparse files, which the kernel frees when the lab ends."""

import os
import stat
import subprocess
import tempfile
from pathlib import Path

from image import IDS
from job import Job

DRIVE_BYTES = 256 << 30


def attach(folder: str) -> int:
    """Returns the number of a new loop device. It exists until this process exits."""
    with tempfile.NamedTemporaryFile(dir=folder, prefix="drive-") as file:
        file.truncate(DRIVE_BYTES)
        device = subprocess.check_output(["losetup", "--find", "--show", file.name], text=True).strip()
    held = os.open(device, os.O_RDONLY)
    subprocess.run(["losetup", "--detach", device], check=True)  # takes effect at the last close
    return os.fstat(held).st_rdev


def make(job: Job, lab: Path) -> None:
    """Fills lab/dev/HOST with the nodes that a host copies at boot."""
    numbers = []
    for host in job.server_hosts()[:job.engines // job.engines_per_host]:
        for name in job.drives:
            node = lab / "dev" / host / Path(name).name
            node.parent.mkdir(parents=True, exist_ok=True)
            numbers.append(attach(job.results))
            os.mknod(node, stat.S_IFBLK | 0o600, numbers[-1])
            os.chown(node, IDS["daos_server"], IDS["daos_server"])
    (lab / "root/etc/lab/drives").write_text("".join(f"{number}\n" for number in numbers))
