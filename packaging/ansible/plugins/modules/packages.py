"""Installs named versions of packages with apt, dnf or zypper, and previews that from the present repositories."""
import os
import re
import subprocess
import tempfile
import time
from typing import List, Sequence, Tuple

from ..module_utils.packages import UNFINISHED, list_installed
from ..module_utils.programs import Answer, Failure, Host, Json, find, run_module
from ..module_utils.roles import read_settings

DOCUMENTATION = """
module: packages
short_description: Install, upgrade or downgrade packages
description:
  - Returns what changes in C(changes). Check mode reads the repositories anew too, and fails where a run would.
  - The package manager finishes its work even if the connection to the host is lost.
options:
  installed: {description: Our packages on this host., type: list, elements: str, default: []}
  names: {description: Or else packages as the package manager names them., type: list, elements: str}
  release: {description: The release that our packages get; the newest one if this is empty., default: ''}
  only_add: {description: Fail rather than change the programs of a host that is in use., type: bool, default: false}
  download: {description: Only download them., type: bool, default: false}
"""
LOCK_SECONDS = 600
LIBRARIES = "daos-control-plane-libs"  # each of our packages needs the same version of it


def run(*argv: str) -> Answer:
    """Neither a hang-up nor a closed pipe reaches the program."""
    with tempfile.TemporaryFile() as output:
        status = subprocess.call(argv, stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True,
                                 env=dict(os.environ, LC_ALL="C", DEBIAN_FRONTEND="noninteractive"))
        output.seek(0)
        return Answer(argv, status, output.read().decode(errors="replace"), "")


def run_unlocked(*argv: str) -> Answer:
    """Waits for the daily run of apt, or another one. These two commands have no option for that."""
    deadline = time.monotonic() + LOCK_SECONDS
    while True:
        answer = run(*argv)
        is_locked = not answer.ok and re.search("Could not get lock|locked by another", answer.text)
        if not is_locked or time.monotonic() > deadline:
            return answer
        time.sleep(2)


class Manager:
    separator = "="  # between a name and a version
    download_option = "--download-only"

    def versions(self, name: str) -> List[str]:
        """The offered ones and the installed one."""
        raise NotImplementedError

    def installed_version(self, name: str) -> str:
        return installed_rpms(name)[-1]

    def pin(self, names: List[str], version: str) -> List[str]:
        """What to name, so that these packages get that version."""
        return [f"{name}{self.separator}{version}" for name in names]

    def command(self, newest: bool) -> List[str]:
        raise NotImplementedError

    def preview(self, argv: Sequence[str]) -> List[str]:
        """A line for each package that the command would change."""
        raise NotImplementedError

    def install(self, argv: Sequence[str]) -> None:
        run(*argv).checked()

    def unmet(self, names: Sequence[str]) -> List[str]:
        """What those of the packages that are installed need and lack. A transaction of rpm can fail in part."""
        checked = run("rpm", "--verify", "--nofiles", "--noscripts", *(name.replace("=", "-") for name in names))
        return sorted(set(re.findall(r"(?m)^\s+(.+) is needed by ", checked.text)))


class Apt(Manager):
    def __init__(self, lists: str) -> None:
        """`lists` is a directory that stands in for apt's own, or is empty."""
        self.options = ["-q", f"-oDPkg::Lock::Timeout={LOCK_SECONDS}"]
        if lists:
            os.chmod(lists, 0o755)
            self.options += [f"-oDir::State::Lists={lists}", "-oDir::Cache::pkgcache=", "-oDir::Cache::srcpkgcache="]
        run_unlocked("apt-get", *self.options, "update", "-oAPT::Update::Error-Mode=any").checked()

    def versions(self, name: str) -> List[str]:
        return re.findall(r"(?m)^Version: (\S+)", run("apt-cache", *self.options, "show", name).checked().text)

    def installed_version(self, name: str) -> str:
        return run("dpkg-query", "-W", "-f", "${Version}", name).checked().text

    def pin(self, names: List[str], version: str) -> List[str]:
        """For a dependency that is not named, apt considers only the newest version."""
        pinned = super().pin(names, version)
        needs = " ".join(re.findall(r"(?m)^Depends:.*", run("apt-cache", *self.options, "show", *pinned).text))
        further = set(re.findall(rf"(\S+) \(= {re.escape(version)}\)", needs)).difference(names)
        return self.pin([*names, *sorted(further)], version) if further else pinned

    def command(self, newest: bool) -> List[str]:
        return ["apt-get", *self.options, "install", "-y", "--no-remove", *["--allow-downgrades"] * (not newest),
                "-oDPkg::Options::=--force-confdef", "-oDPkg::Options::=--force-confold"]

    def preview(self, argv: Sequence[str]) -> List[str]:
        return [" ".join(found) for found in
                re.findall(r"(?m)^Conf (\S+) \((\S+)", run(*argv, "--simulate").checked().text)]

    def install(self, argv: Sequence[str]) -> None:
        # After an interruption of dpkg, apt refuses to work before this. What fails here is left to apt.
        run_unlocked("dpkg", "--force-confdef", "--force-confold", "--configure", "--pending")
        super().install(argv)

    def unmet(self, names: Sequence[str]) -> List[str]:
        return []  # apt itself leaves none


def installed_rpms(name: str) -> List[str]:
    return run("rpm", "-qa", "--qf", "%{EVR}\n", name).checked().text.split()


class Dnf(Manager):
    separator = "-"
    download_option = "--downloadonly"

    def __init__(self) -> None:
        run("dnf", "makecache", "--refresh").checked()

    def versions(self, name: str) -> List[str]:
        offered = run("dnf", "repoquery", "--qf", "version %{evr}\n", name).checked().text
        return re.findall(r"(?m)^version (\S+)", offered) + installed_rpms(name)

    def command(self, newest: bool) -> List[str]:
        return ["dnf", "upgrade" if newest else "install", "-y", "--best"]

    def preview(self, argv: Sequence[str]) -> List[str]:
        answer = run(*argv, "--assumeno")
        if answer.ok:
            return []
        if "Operation aborted" not in answer.text:
            raise Failure(answer.error)
        return [" ".join(found) for found in re.findall(r"(?m)^ (\S+)\s+\w+\s+(\d\S*-\S+)\s", answer.text)]


class Zypper(Manager):
    def __init__(self) -> None:
        run("zypper", "--non-interactive", "refresh").checked()

    def versions(self, name: str) -> List[str]:
        offered = run("zypper", "--xmlout", "search", "--details", "--match-exact", "--type", "package", name)
        return re.findall(r' edition="([^"]+)"', offered.checked().text) + installed_rpms(name)

    def command(self, newest: bool) -> List[str]:
        return ["zypper", "--non-interactive", "--xmlout", "install", *["--oldpackage"] * (not newest)]

    def preview(self, argv: Sequence[str]) -> List[str]:
        summary = run(*argv[:4], "--dry-run", *argv[4:]).checked().text
        return [" ".join(found) for found in re.findall(r'<solvable [^>]*?name="([^"]+)" edition="([^"]+)"', summary)]


def find_manager(lists: str) -> Manager:
    if find("apt-get") and find("dpkg"):
        return Apt(lists)
    if find("zypper"):
        return Zypper()
    if find("dnf"):
        return Dnf()
    raise Failure("This host has neither apt, dnf nor zypper. Upgrade it as docs/upgrade.md describes.")


def age(version: str) -> List[Tuple[int, str]]:
    return [(int(digits or -1), text) for digits, text in re.findall(r"(\d+)|(\D+)", version)]


def choose_version(offered: List[str], release: str) -> str:
    """0.12.0 names 1:0.12.0+git20270110.abcdef0-1, and so does the version itself, with or without its epoch."""
    matching = [version for version in offered if re.match(rf"(\d+:)?{re.escape(release)}([+-]|$)", version)]
    if not matching:
        raise Failure(f"No repository of this host has release {release} of the control plane, only: "
                      f"{', '.join(sorted(set(offered), key=age))}. Add it, or correct daos_version. "
                      "A host that is in use keeps its release until you run the playbook upgrade.")
    return max(matching, key=age)


def list_kept(host: Host) -> List[str]:
    """A new version of one of these would replace or stop a running service, without any guard."""
    if not host.params["only_add"] or not (read_settings("server") or read_settings("client")):
        return []
    return [name for name, version in list_installed(host).items() if name.startswith("daos") and version != UNFINISHED]


def apply(host: Host, manager: Manager, command: List[str], names: List[str]) -> List[str]:
    changes = manager.preview([*command, *names]) if names else []
    kept = list_kept(host)
    replaced = [change for change in changes if change.split()[0] in kept]
    if replaced:
        raise Failure(f"This host is in use, and the missing packages would also bring {', '.join(replaced)}. "
                      "Name the host's versions in the inventory, or run the playbook upgrade first.")
    if changes and not host.dry_run:
        manager.install([*command, *[manager.download_option] * host.params["download"], *names])
    return changes


def converge(host: Host) -> Json:
    installed, release = host.params["installed"], host.params["release"]
    names = host.params["names"] or installed
    if not names:
        return {"changed": False, "changes": []}
    with tempfile.TemporaryDirectory() as lists:
        manager = find_manager(lists if host.dry_run else "")
        ours = installed or [name for name in names if re.fullmatch("daos-control-plane-[a-z-]+", name)]
        if ours and LIBRARIES in list_kept(host):
            release = manager.installed_version(LIBRARIES)
        if ours and release:
            version = choose_version(manager.versions(ours[0]), release)
            names = [name for name in names if name not in ours] + manager.pin(ours, version)
        changes = apply(host, manager, manager.command(newest=bool(installed) and not release), names)
        if not changes or not (host.dry_run or host.params["download"]):
            changes += apply(host, manager, manager.command(newest=False), manager.unmet(names))
    return {"changed": bool(changes) and not host.params["download"], "changes": changes}


if __name__ == "__main__":
    run_module(converge, installed={"type": "list", "elements": "str", "default": []}, release={"default": ""},
               names={"type": "list", "elements": "str"}, download={"type": "bool", "default": False},
               only_add={"type": "bool", "default": False})
