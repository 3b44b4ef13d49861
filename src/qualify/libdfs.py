"""The files in the root of a POSIX container, through the public functions of upstream's libdfs."""
import ctypes
import errno
import functools
import os
import stat
from ctypes import addressof, byref, c_uint64, c_void_p, create_string_buffer
from typing import Dict, Optional, Sequence

from outcome import Unfinished

READ_WRITE = 2  # for a pool and for a container
TO_THE_END = c_uint64(-1)


class CallFailed(Unfinished):
    def __init__(self, function: str, code: int) -> None:
        super().__init__(f"{function}() failed with {errno.errorcode.get(code, code)}")
        self.code = code


@functools.lru_cache(maxsize=None)
def load(path: str) -> ctypes.CDLL:
    library = ctypes.CDLL(path)
    code = library.daos_init()
    if code != 0:
        raise CallFailed("daos_init", code)
    return library


class Buffer:
    """A scatter-gather list with one element."""

    def __init__(self, data: bytes) -> None:
        self.data = create_string_buffer(data, len(data))
        self._vector = (c_uint64 * 3)(addressof(self.data), len(data), len(data))
        self.list = (c_uint64 * 2)(1, addressof(self._vector))


class Mount:
    """A new connection to the pool, and the live files or those of a snapshot. It lasts as long as the process."""

    def __init__(self, library: str, pool: str, container: str, snapshot: Optional[int] = None) -> None:
        self._library = load(library)
        self._files: Dict[str, c_void_p] = {}
        self._dfs = c_void_p()
        self._access = os.O_RDWR if snapshot is None else os.O_RDONLY
        pool_handle, handle = c_uint64(), c_uint64()
        self._call("daos_pool_connect2", pool.encode(), None, READ_WRITE, byref(pool_handle), None, None)
        self._call("daos_cont_open2", pool_handle, container.encode(), READ_WRITE, byref(handle), None, None)
        if snapshot is None:
            self._call("dfs_mount", pool_handle, handle, self._access, byref(self._dfs))
        else:
            self._call("dfs_mount_snap", pool_handle, handle, self._access, c_uint64(snapshot), None, byref(self._dfs))

    def _call(self, function: str, *arguments: object) -> None:
        code = getattr(self._library, function)(*arguments)
        if code != 0:
            raise CallFailed(function, code)

    def _open(self, name: str, flags: int = 0) -> c_void_p:
        if name not in self._files:
            file = c_void_p()
            self._call("dfs_open", self._dfs, None, name.encode(), stat.S_IFREG | 0o600, self._access | flags, 0,
                       c_uint64(0), None, byref(file))
            self._files[name] = file
        return self._files[name]

    def write(self, name: str, offset: int, data: bytes) -> None:
        buffer = Buffer(data)
        self._call("dfs_write", self._dfs, self._open(name, os.O_CREAT), buffer.list, c_uint64(offset), None)

    def scatter(self, name: str, offsets: Sequence[int], data: bytes) -> None:
        """Writes the same data at each offset, in one request."""
        buffer = Buffer(data * len(offsets))
        ranges = (c_uint64 * (2 * len(offsets)))(*(word for offset in offsets for word in (offset, len(data))))
        descriptor = (c_uint64 * 2)(len(offsets), addressof(ranges))
        self._call("dfs_writex", self._dfs, self._open(name, os.O_CREAT), descriptor, buffer.list, None)

    def truncate(self, name: str, size: int) -> None:
        self._call("dfs_punch", self._dfs, self._open(name), c_uint64(size), TO_THE_END)

    def remove(self, name: str) -> None:
        self._files.pop(name, None)
        self._call("dfs_remove", self._dfs, None, name.encode(), False, None)

    def size(self, name: str) -> Optional[int]:
        """None if there is no such file."""
        size = c_uint64()
        try:
            self._call("dfs_get_size", self._dfs, self._open(name), byref(size))
        except CallFailed as error:
            if error.code == errno.ENOENT:
                return None
            raise
        return size.value

    def read(self, name: str, size: int) -> bytes:
        """Reads from the start of the file, in one request."""
        buffer, count = Buffer(bytes(size)), c_uint64()
        self._call("dfs_read", self._dfs, self._open(name), buffer.list, c_uint64(0), byref(count), None)
        return buffer.data.raw[:count.value]
