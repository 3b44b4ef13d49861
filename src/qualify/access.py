"""The way to a running system: its commands, its client library and its logs."""
import json
import re
import subprocess
from typing import Any, Callable, List, NamedTuple, Optional

from libdfs import Mount
from outcome import Unfinished

COMMAND_LIMIT_S = 300


def run(program: List[str], words: List[str], name: str) -> str:
    step = f"{name} {words[0]} {words[1]}"
    try:
        done = subprocess.run(program + words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              encoding="utf-8", errors="replace", timeout=COMMAND_LIMIT_S)
    except subprocess.TimeoutExpired:
        raise Unfinished(f"waited {COMMAND_LIMIT_S} s for {step}") from None
    if done.returncode != 0:
        output = " ".join((done.stdout + done.stderr).split())
        code = re.search(r"\bDER_[A-Z0-9_]+", output)
        raise Unfinished(f"{step} failed" + (f" with {code.group()}" if code else ""), output)
    return done.stdout


class Access(NamedTuple):
    dmg_command: List[str]
    daos_program: str
    mount: Callable[[str, str, Optional[int]], Mount]  # takes the pool, the container and the snapshot
    engine_logs: str  # a pattern
    pool_sizes: List[str]  # options of dmg pool create
    drives: str  # a pattern

    def dmg(self, *words: object) -> Any:
        """Returns the response."""
        return json.loads(run(self.dmg_command + ["--json"], [str(word) for word in words], "dmg"))["response"]

    def daos(self, *words: object) -> str:
        return run([self.daos_program], [str(word) for word in words], "daos")

    def joined(self) -> List[Any]:
        """The members that have joined; none while the servers do not answer."""
        try:
            return [member for member in self.dmg("system", "query")["members"] or [] if member["state"] == "joined"]
        except Unfinished:
            return []
