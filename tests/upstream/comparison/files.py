"""Adds the files of the reference host to its record. It runs on that host."""
import json
import stat
from pathlib import Path

import lab
import yaml

PLACES = "/dev/hugepages /dev/shm /dev/vfio /etc/daos /mnt /run /tmp /var/daos /var/lib /var/log /var/tmp".split()
WITH_CONTENTS = {"daos_nvme.conf": json.loads, "superblock": yaml.safe_load, "generated.yml": yaml.safe_load}


def describe(path):
    status = path.lstat()
    description = {"access": f"{stat.filemode(status.st_mode)} {path.owner()}:{path.group()}"}
    if path.name in WITH_CONTENTS:
        description.update(contents=WITH_CONTENTS[path.name](path.read_text()), written=status.st_mtime_ns)
    return description


files = {}
for place in map(Path, PLACES):
    for path in place, *place.rglob("*"):
        try:
            files[str(path)] = describe(path)
        except FileNotFoundError:  # a temporary file
            continue
lab.record("files", "", files)
