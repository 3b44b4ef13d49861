"""Finds the programs to test, and checks that the host can run them."""
import os
import re
import shutil
from pathlib import Path
from typing import Iterator, NamedTuple, Optional

from outcome import Refusal

GIB = 1 << 30
MEMORY_GIB = 18
# The hierarchy, its mount point, the files of the limit and the use, and the statistic of what the kernel can reclaim.
CGROUPS = (("", "sys/fs/cgroup", "memory.max", "memory.current", "inactive_file"),
           ("memory", "sys/fs/cgroup/memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_inactive_file"))


class Installation(NamedTuple):
    server: str
    dmg: str
    agent: str
    idle_library: str
    engine: str
    daos: str
    libdfs: str


def find_program(name: str, directory: Path, package: str, on_path: bool = False) -> str:
    path = shutil.which(str(directory / name)) or (shutil.which(name) if on_path else None)
    if path is None:
        raise Refusal(f"{name} is not in {directory}{' or on PATH' if on_path else ''}. Install the package {package}.")
    return os.path.abspath(path)


def find_engine(given: Optional[str]) -> Path:
    if given is not None:
        if not os.path.isfile(given) or not os.access(given, os.X_OK):
            raise Refusal(f"--engine: {given} is not a program. Name upstream's daos_engine, or its wrapper script.")
        return Path(given).absolute()
    for directory in os.get_exec_path():
        path = shutil.which("daos_engine", path=directory)
        if path is not None and not Path(path).resolve().with_name("daos_kv").exists():  # that is the embedded engine
            return Path(path).absolute()
    raise Refusal("upstream's daos_engine is not on PATH. Install the package daos-server, or name it with --engine.")


def find(own_programs: Path, idle_library: str, given_engine: Optional[str]) -> Installation:
    engine = find_engine(given_engine)
    daos = find_program("daos", engine.resolve().parent, "daos-client", on_path=True)
    libdfs = Path(daos).resolve().parent.parent / "lib64/libdfs.so"
    return Installation(server=find_program("daos_server", own_programs, "daos-control-plane-server"),
                        dmg=find_program("dmg", own_programs, "daos-control-plane-admin"),
                        agent=find_program("daos_agent", own_programs, "daos-control-plane-agent", on_path=True),
                        idle_library=idle_library, engine=str(engine), daos=daos,
                        libdfs=str(libdfs) if libdfs.exists() else libdfs.name)


def number_in(path: Path, name: str) -> int:
    return int(re.findall(rf"^{name}:? +(\d+)", path.read_text(), re.MULTILINE)[0])


def free_in_cgroups(root: Path) -> Iterator[int]:
    groups = dict(re.findall(r"^\d+:(.*?):/(.*)", (root / "proc/self/cgroup").read_text(), re.MULTILINE))
    for hierarchy, mount_point, limit, use, cache in CGROUPS:
        own = Path(groups.get(hierarchy, ""))
        for group in (root / mount_point / path for path in (own, *own.parents)):
            if (group / limit).exists() and (group / limit).read_text().strip() != "max":
                used = int((group / use).read_text()) - number_in(group / "memory.stat", cache)
                yield int((group / limit).read_text()) - used


def check_memory(root: Path = Path("/")) -> None:
    free = min([number_in(root / "proc/meminfo", "MemAvailable") << 10, *free_in_cgroups(root)])
    if free < MEMORY_GIB * GIB:
        raise Refusal(f"the test needs {MEMORY_GIB} GiB of memory, and {free / GIB:.1f} GiB are available to it. "
                      "Use a host or a container with more.")
