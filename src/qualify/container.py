"""A POSIX container whose every byte, also of its snapshots, has a copy in memory."""
import os
import re
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Dict, Iterable, List, Optional, Sequence, TypeVar

from access import Access
from libdfs import Mount
from outcome import Shown

KIB = 1 << 10
CELL = 8 * KIB
STRIPE = 2 * CELL
THREADS = 8
WITHOUT_ZERO = b"\1" + bytes(range(1, 256))  # so that a zeroed byte is always wrong

Item = TypeVar("Item")
Result = TypeVar("Result")


def for_each(items: Iterable[Item], action: Callable[[Item], Result]) -> List[Result]:
    """Works on several items at a time, because each call mostly waits for the engines."""
    with ThreadPoolExecutor(THREADS) as threads:
        return list(threads.map(action, items))


def difference(mount: Mount, name: str, copy: Optional[bytearray]) -> str:
    """Empty if the file equals its copy. The read ends with the file, so the live length matters only for holes."""
    size = mount.size(name)
    if copy is None:
        return "" if size is None else "is back after its removal"
    if size is None:
        return "is missing"
    if size != len(copy):
        return f"has the size {size} instead of {len(copy)}"
    data = mount.read(name, size)
    if data == copy:
        return ""
    return f"differs in {size - sum(found == right for found, right in zip(data, copy))} of {size} bytes"


class Container:
    def __init__(self, access: Access, pool: str, label: str, file_class: str, chunk: int, checksums: bool) -> None:
        self._access = access
        self._names = pool, label
        self._files: Dict[str, bytearray] = {}
        self._removed: List[str] = []
        self._snapshots: Dict[int, Dict[str, bytearray]] = {}
        properties = f"ec_cell_sz:{CELL}" + (",cksum:crc32,cksum_size:4096" if checksums else "")
        self._daos("create", "--type=POSIX", f"--file-oclass={file_class}", "--dir-oclass=RP_2G1",
                   f"--chunk-size={chunk}", f"--properties={properties}")
        self._mount = self.new_mount()

    def _daos(self, command: str, *options: str) -> str:
        return self._access.daos("container", command, *self._names, *options)

    def new_mount(self, snapshot: Optional[int] = None) -> Mount:
        return self._access.mount(*self._names, snapshot)

    def size(self, name: str) -> int:
        return len(self._files.get(name, b""))

    def _record(self, name: str, offset: int, data: bytes) -> None:
        copy = self._files.setdefault(name, bytearray())
        copy.extend(bytes(max(0, offset - len(copy))))
        copy[offset:offset + len(data)] = data

    def write(self, name: str, offset: int, size: int) -> None:
        data = os.urandom(size).translate(WITHOUT_ZERO)
        self._mount.write(name, offset, data)
        self._record(name, offset, data)

    def scatter(self, name: str, offsets: Sequence[int], size: int) -> None:
        data = os.urandom(size).translate(WITHOUT_ZERO)
        self._mount.scatter(name, offsets, data)
        for offset in offsets:
            self._record(name, offset, data)

    def truncate(self, name: str, size: int) -> None:
        self._mount.truncate(name, size)
        self._files[name] = self._files[name][:size].ljust(size, b"\0")

    def rewrite(self, name: str, size: int) -> None:
        self.truncate(name, 0)
        self.write(name, 0, size)

    def remove(self, name: str) -> None:
        self._mount.remove(name)
        del self._files[name]
        self._removed.append(name)

    def take_snapshot(self) -> int:
        epoch = int(re.findall(r"0x[0-9a-f]+", self._daos("create-snap"))[0], 16)
        self._snapshots[epoch] = {name: copy[:] for name, copy in self._files.items()}
        return epoch

    def destroy_snapshots(self) -> None:
        for epoch in self._snapshots:
            self._daos("destroy-snap", f"--epc={epoch}")
        self._snapshots.clear()

    def reads_back(self, name: str) -> bool:
        """Whether the connection that wrote the file reads it right."""
        return self._mount.read(name, self.size(name)) == self._files[name]

    def _compare_view(self, snapshot: Optional[int], files: Dict[str, bytearray]) -> str:
        mount = self.new_mount(snapshot)
        names = sorted({*files, *self._removed})
        wrong = [text for text in for_each(names, lambda name: difference(mount, name, files.get(name))) if text]
        view = "live files" if snapshot is None else "files of a snapshot"
        return f"{len(wrong)} of {len(names)} {view} wrong (one {wrong[0]})" if wrong else ""

    def compare(self) -> None:
        """Reads the live files and each snapshot through new connections."""
        views = [self._compare_view(None, self._files)]
        views += [self._compare_view(*snapshot) for snapshot in self._snapshots.items()]
        if any(views):
            raise Shown("; ".join(filter(None, views)))

    def compare_shards(self) -> None:
        """Finds damage that reads can miss, because they get another replica or need no parity."""
        count = int(re.findall(r"inconsistent: *(\d+)", self._daos("check"))[0])
        if count > 0:
            raise Shown(f"objects with inconsistent shards: {count}")
