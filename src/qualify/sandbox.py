"""Child processes, and namespaces whose processes, files and network all end with the command, however it ends."""
import ctypes
import fcntl
import glob
import os
import resource
import signal
import socket
import struct
import traceback
from multiprocessing.connection import Pipe
from pathlib import Path
from typing import Any, Callable

from outcome import Refusal, Unfinished

DIRECTORY = Path("/run/daos_qualify")  # exists only in the sandbox
NEW_MOUNTS, NEW_HOST_NAME, NEW_IPC, NEW_PIDS, NEW_NETWORK = 0x20000, 0x4000000, 0x8000000, 0x20000000, 0x40000000
MS_RDONLY, MS_REMOUNT, MS_BIND, MS_REC, MS_PRIVATE = 0x1, 0x20, 0x1000, 0x4000, 0x40000
PR_SET_PDEATHSIG = 1
SIOCSIFFLAGS, IFF_UP = 0x8914, 0x1
STOP_SIGNALS = signal.SIGINT, signal.SIGTERM, signal.SIGHUP

Send = Callable[[object], None]
libc = ctypes.CDLL(None, use_errno=True)


def check(result: int, what: str) -> None:
    if result != 0:
        raise Refusal(f"cannot {what}: {os.strerror(ctypes.get_errno())}. "
                      "Run the command as root, and in a container with CAP_SYS_ADMIN and CAP_NET_ADMIN.")


def unshare(flags: int) -> None:
    check(libc.unshare(flags), "create namespaces")


def mount(source: str, target: str, flags: int = 0) -> None:
    """Without MS_BIND, the source is the type of a new file system."""
    check(libc.mount(source.encode(), target.encode(), source.encode(), ctypes.c_ulong(flags), None), f"mount {target}")


class Child:
    """Runs a function in a process group of its own, and receives what it sends. The kernel ends it with its parent."""

    def __init__(self, function: Callable[[Send], None]) -> None:
        self._reader, writer = Pipe(duplex=False)
        self._pid = os.fork()
        if self._pid == 0:
            try:
                libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
                os.setpgid(0, 0)
                self._reader.close()
                for number in STOP_SIGNALS:
                    signal.signal(number, signal.SIG_DFL)
                function(writer.send)
            except (Refusal, Unfinished) as error:
                writer.send(error)
            except Exception:
                traceback.print_exc()
            finally:
                os._exit(0)
        os.setpgid(self._pid, self._pid)
        writer.close()

    def fileno(self) -> int:
        return self._reader.fileno()

    def receive(self) -> Any:
        """None once the process has ended. Raises what the function has raised."""
        try:
            message = self._reader.recv()
        except EOFError:
            return None
        if isinstance(message, Exception):
            raise message
        return message

    def kill(self) -> None:
        os.killpg(self._pid, signal.SIGKILL)
        os.waitpid(self._pid, 0)
        self._reader.close()


def isolate() -> None:
    unshare(NEW_MOUNTS | NEW_HOST_NAME | NEW_IPC | NEW_NETWORK)
    mount("none", "/", MS_REC | MS_PRIVATE)
    mount("proc", "/proc")
    # Nothing can bind a driver or allocate hugepages.
    mount("sysfs", "/sys", MS_RDONLY)
    mount("/proc/sys", "/proc/sys", MS_BIND)
    mount("none", "/proc/sys", MS_BIND | MS_REMOUNT | MS_RDONLY)
    for directory in "/run", "/dev/shm":
        mount("tmpfs", directory)
    # The events of these systems stay out of the host's log. libfabric would read all kernel symbols at each start.
    for path in filter(os.path.exists, ("/dev/log", "/proc/kallsyms")):
        mount("/dev/null", path, MS_BIND)
    socket.sethostname("localhost")
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
    Path("/proc/self/oom_score_adj").write_text("1000")  # without memory, the kernel spares the host's other work
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    os.umask(0o022)
    DIRECTORY.mkdir(mode=0o700)
    os.chdir(DIRECTORY)


def mock_hugepages() -> None:
    """A server with drives writes their number to an ordinary file, and cannot clean up those of the host."""
    for parent in "/sys/kernel/mm/hugepages", *glob.glob("/sys/devices/system/node/node*/hugepages"):
        sizes = os.listdir(parent)
        mount("tmpfs", parent)
        for size in sizes:
            Path(parent, size).mkdir()
            Path(parent, size, "nr_hugepages").write_text("0")
    if os.path.isdir("/dev/hugepages"):
        mount("tmpfs", "/dev/hugepages")


def start(function: Callable[[Send], None]) -> Child:
    """The function runs as the first process of a new PID namespace, so kill() returns when all others are gone."""
    def enter(send: Send) -> None:
        isolate()
        function(send)

    with open("/proc/self/ns/pid") as own:
        unshare(NEW_PIDS)
        child = Child(enter)
        check(libc.setns(own.fileno(), NEW_PIDS), "leave the new namespaces")
    return child
