"""Running, waiting for and accounting of processes."""
import os
import re
import socket
import subprocess
import time
from pathlib import Path
from typing import Callable, Mapping, NamedTuple, Optional, Sequence, TypeVar, Union

TOP = Path(__file__).resolve().parents[2]
Argv = Sequence[Union[str, Path]]
T = TypeVar("T")


class BenchError(Exception):
    """A measurement could not be taken."""


class Usage(NamedTuple):
    wall_ms: float
    cpu_ms: float
    peak_mib: float


def free_port() -> int:
    with socket.socket() as sock:
        sock.bind(("127.0.0.1", 0))
        return int(sock.getsockname()[1])


def wait_until(seconds: float, what: str, condition: Callable[[], Optional[T]], pause: float = 0.01) -> T:
    end = time.monotonic() + seconds
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > end:
            raise BenchError(f"not within {seconds} s: {what}")
        time.sleep(pause)


def output(argv: Argv, env: Optional[Mapping[str, str]] = None) -> str:
    """Standard output of a command that must succeed."""
    done = subprocess.run(argv, capture_output=True, text=True, check=False, env={**os.environ, **(env or {})})
    if done.returncode != 0:
        raise BenchError(f"{' '.join(map(str, argv))} failed: {done.stderr.strip() or done.stdout.strip()}")
    return done.stdout


def figures(text: str) -> dict[str, float]:
    """Parses the lines `name value unit` of the programs in tests/bench."""
    return {words[0]: float(words[1]) for words in map(str.split, text.splitlines()) if len(words) == 3}


def seconds_of(action: Callable[[], object]) -> float:
    begin = time.perf_counter()
    action()
    return time.perf_counter() - begin


def accounted(build: Path, runs: int, argv: Argv, env: Optional[Mapping[str, str]] = None) -> list[Usage]:
    """What each run of a short command cost, by wait4()."""
    lines = output([build / "tests/bench/run_bench", str(runs), *argv], env).splitlines()
    return [Usage(float(wall), float(cpu), float(kib) / 1024) for wall, cpu, kib in map(str.split, lines)]


def memory_mib(pid: int, kind: str = "Rss") -> float:
    match = re.search(rf"^{kind}:\s+(\d+) kB", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.M)
    if match is None:
        raise BenchError(f"process {pid} has exited")
    return int(match[1]) / 1024


def cpu_seconds(pid: int) -> float:
    """From the process's clock, as clock_getcpuclockid() numbers it. /proc counts only in ticks of 10 ms."""
    return time.clock_gettime(~pid << 3 | 2)


def idle_percent(pid: int, seconds: float) -> float:
    before = cpu_seconds(pid)
    time.sleep(seconds)
    return (cpu_seconds(pid) - before) / seconds * 100
