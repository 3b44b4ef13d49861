"""Random overwrites, and writers that run beside the steps of a case."""
import contextlib
import random
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, Iterator, List, Sequence

from container import STRIPE, Container, for_each

WINDOW = 16 * STRIPE


class Overwriter:
    """Overwrites one file with any length and alignment, so that extents often overlap or touch.

    It stays near the end of a file that grows, because a later write to a stripe would repair its parity.
    """

    def __init__(self, container: Container, name: str) -> None:
        self._container = container
        self._name = name
        self._last_end = random.randrange(WINDOW)

    def __call__(self) -> None:
        container, name = self._container, self._name
        if container.size(name) == 0:
            container.write(name, 0, WINDOW)
        elif random.randrange(4) == 0:
            container.write(name, container.size(name), STRIPE)
        end = container.size(name)

        size = random.choice([random.randint(1, 512), random.randint(1, 6000), 4096, random.randint(1, STRIPE)])
        anywhere, last = end - random.randrange(WINDOW), self._last_end
        offset = random.choice([anywhere, anywhere // 4096 * 4096, last, last - random.randrange(size)])
        offset = max(0, min(offset, end - size))
        container.write(name, offset, size)
        self._last_end = offset + size


def overwriters(container: Container, files: int) -> List[Overwriter]:
    return [Overwriter(container, str(number)) for number in range(files)]


def repeat(steps: Sequence[Callable[[], None]], times: int) -> None:
    for _ in range(times):
        for_each(steps, lambda step: step())


@contextlib.contextmanager
def repeating(steps: Sequence[Callable[[], None]], pause_s: float) -> Iterator[None]:
    """Repeats each step in a thread of its own while the block runs, and then raises the first error of any."""
    stopping = threading.Event()

    def run(step: Callable[[], None]) -> None:
        while not stopping.wait(pause_s):
            step()

    with ThreadPoolExecutor(len(steps)) as threads:
        runs = [threads.submit(run, step) for step in steps]
        try:
            yield
        finally:
            stopping.set()
    for ended in runs:
        ended.result()
