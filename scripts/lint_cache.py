"""Remembers which checks of clang-tidy and shellcheck have passed, by a digest of all that they read.

The entries are empty files in the user's cache, so all checkouts share them. Without that directory, every check runs.
"""
import hashlib
import json
import os
import re
import shutil
import time
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Iterable, Optional, Sequence

INCLUDE = re.compile(r'^\s*#\s*include\s*["<]([^">]+)', re.M)
PREFIX_MAP = re.compile(r" '?-fdebug-prefix-map=.*?=\.'?(?= )")  # changes only the debug information
SETTINGS = (".clang-tidy", ".shellcheckrc")
UNUSED_S = 30 * 24 * 3600  # older entries are removed


def digest(words: Iterable[object]) -> str:
    return hashlib.sha256(repr(list(words)).encode()).hexdigest()


@cache
def contents(path: str) -> str:
    return Path(path).read_bytes().decode("latin-1")


@cache
def file_digest(path: str) -> str:
    return digest([contents(path)])


def stamp(path: str) -> tuple[str, int, int]:
    status = os.lstat(path)
    return path, status.st_size, status.st_mtime_ns


@cache
def system_digest(tool: str) -> str:
    """Changes with the tool and with the system's headers."""
    program = shutil.which(tool)
    paths = [os.path.realpath(program)] if program else []
    if tool != "shellcheck":
        paths += (os.path.join(base, name) for base, _, names in os.walk("/usr/include") for name in names)
    return digest(map(stamp, sorted(paths)))


class LintCache:
    """A check is a command whose last word is a file. Paths are relative to the tree, the working directory."""

    def __init__(self, files: Iterable[str], build: Path) -> None:
        self.folder = Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "daos-lint")
        self.build = build
        self.files = sorted(files)
        self.settings = [path for path in self.files if Path(path).name in SETTINGS]
        self.by_name: dict[str, list[str]] = {}
        for path in self.files + [str(header) for header in build.glob("**/*.h") if "rooms" not in header.parts]:
            self.by_name.setdefault(Path(path).name, []).append(path)
        self.includes: dict[str, list[str]] = {}
        self.flags: dict[str, list[str]] = {}
        with suppress(FileNotFoundError):
            for entry in json.loads((build / "compile_commands.json").read_text()):
                path = os.path.relpath(Path(entry["directory"], entry["file"]))
                self.flags.setdefault(path, []).append(PREFIX_MAP.sub("", entry["command"]))

    def included_by(self, path: str) -> list[str]:
        """An include stands for every file whose path ends with its name, wherever the compiler finds it."""
        if path not in self.includes:
            names = [name.rpartition("../")[2] for name in INCLUDE.findall(contents(path))]
            self.includes[path] = [file for name in names for file in self.by_name.get(Path(name).name, [])
                                   if f"/{file}".endswith(f"/{os.path.normpath(name)}")]
        return self.includes[path]

    def inputs(self, tool: str, path: str) -> Optional[set[str]]:
        """None for the other tools, which are quick."""
        if tool == "shellcheck":
            return {path, *(file for file in self.files if file.endswith((".sh", ".bash")))}
        if not tool.startswith("clang-tidy"):
            return None
        found, pending = {path}, [path]
        if path not in self.flags and "meson.build" in self.files:  # a header borrows the flags of another file
            found.add("meson.build")
        while pending:
            new = set(self.included_by(pending.pop())) - found
            found |= new
            pending += new
        return found

    def entry(self, check: Sequence[str]) -> Optional[Path]:
        tool, path = check[0], check[-1]
        inputs = self.inputs(tool, path)
        if inputs is None:
            return None
        words = [*check, *self.flags.get(path, []), system_digest(tool),
                 *(f"{file} {file_digest(file)}" for file in inputs.union(self.settings))]
        portable = [word.replace(str(self.build), "BUILD").replace(os.getcwd(), "TREE") for word in words]
        return self.folder / digest(portable[:len(check)] + sorted(portable[len(check):]))

    def record(self, entries: Iterable[Optional[Path]]) -> None:
        with suppress(OSError):
            self.folder.mkdir(parents=True, exist_ok=True)
            for entry in filter(None, entries):
                entry.touch()
            for entry in self.folder.iterdir():
                if entry.stat().st_mtime < time.time() - UNUSED_S:
                    entry.unlink()
