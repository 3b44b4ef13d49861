"""Builds the files of a lab in its tmpfs: the software that all hosts share, and a host's /etc."""

import json
import os
import shutil
import subprocess
import sysconfig
from pathlib import Path

import memory
from job import FTEST, HERE, USER, Job

IDS = {"root": 0, "daos_server": 990, "daos_agent": 991, "daos_metrics": 992, USER: 1000,
       "nobody": 65534}
PROGRAMS = ("daos_server", "daos_server_helper", "daos_hwprobe", "daos_agent", "dmg")
FROM_ETC = ("alternatives", "clustershell", "debian_version", "ld.so.cache", "login.defs",
            "os-release", "protocols", "services", "ssl/openssl.cnf")
CERTGEN = "lib64/daos/certgen/gen_certificates.sh"
OURS = "usr/lib/lab"


def write(path: Path, text: str, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    path.write_text(text)
    path.chmod(mode)


def link(path: Path, target: str) -> None:
    path.unlink(missing_ok=True)
    path.symlink_to(target)


def overlay(lab: Path, folder: str, number: int) -> None:
    """Shows a directory of the machine at its own path. Writes go to the lab's tmpfs."""
    upper, work, point = lab / f"upper{number}", lab / f"work{number}", lab / "root" / folder[1:]
    for path in (upper, work, point):
        path.mkdir(parents=True)
    subprocess.run(["mount", "-t", "overlay", "overlay", "-o",
                    f"lowerdir={folder},upperdir={upper},workdir={work}", point], check=True)


def shown(job: Job) -> list[str]:
    folders = {Path(folder) for folder in ("/usr", job.daos, job.avocado, *job.show)}
    return sorted(str(folder) for folder in folders if not folders & set(folder.parents))


def install_programs(job: Job, prefix: Path) -> None:
    for name in PROGRAMS if job.programs else ():
        (prefix / "bin" / name).unlink(missing_ok=True)
        shutil.copy(Path(job.programs, name), prefix / "bin")
    for library in Path(job.programs).glob("daos_server_corrections.so") if job.programs else ():
        shutil.copy(library, prefix / "bin")
    os.chown(prefix / "bin/daos_server_helper", 0, IDS["daos_server"])
    os.chmod(prefix / "bin/daos_server_helper", 0o4750)
    # The engine keeps its name for pkill, and its depth for the library path.
    (prefix / "libexec").mkdir(exist_ok=True)
    shutil.move(prefix / "bin/daos_engine", prefix / "libexec/daos_engine")
    shutil.copy(HERE / "host/daos_engine", prefix / "bin")
    if job.programs:
        shutil.move(prefix / "bin/dmg", prefix / "libexec/dmg")
        shutil.copy(HERE / "host/dmg", prefix / "bin")
    shutil.move(prefix / CERTGEN, prefix / f"{CERTGEN}.upstream")
    shutil.copy(HERE / "host/gen_certificates", prefix / CERTGEN)
    os.chown(prefix / FTEST, IDS[USER], IDS[USER])


def install_stand_ins(job: Job, root: Path) -> None:
    shutil.copytree(HERE / "host", root / OURS)
    subprocess.run(["cc", "-o", root / OURS / "bin/ssh", HERE / "host/ssh.c"], check=True)
    link(root / OURS / "bin/systemctl", "ssh")
    for name in ("ssh", "systemctl", "journalctl"):
        link(root / "usr/bin" / name, f"/{OURS}/bin/{name}")
    for name in ("dmesg", "fault_status"):
        link(root / OURS / "bin" / name, "/usr/bin/true")
    version = Path(job.daos, "lib64/daos/VERSION").read_text().strip()
    write(root / OURS / "bin/rpm", f"#!/bin/sh\necho daos-server-{version}-1\n", 0o755)
    # The harness loads MPI as an environment module. Here it is on the PATH, or missing.
    write(root / "usr/share/lmod/lmod/libexec/lmod", "#!/bin/sh\necho _mlstatus = True\n", 0o755)
    if not Path(job.daos, "bin/cart_ctl").exists():  # the harness only writes to logs with it
        link(root / job.daos[1:] / "bin/cart_ctl", "/usr/bin/true")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", root / OURS / "engine.so",
                    HERE.parents[2] / "src/qualify/idle.c", HERE / "host/caches.c"], check=True)


def install_spdk_stand_ins(job: Job, root: Path) -> None:
    subprocess.run(["cc", "-shared", "-fPIC", "-o", root / OURS / "no_hugepages.so",
                    HERE.parent / "no_hugepages.c"], check=True)
    # Upstream's script would bind drivers and allocate hugepages.
    write(root / job.daos[1:] / "share/daos/control/setup_spdk.sh", "#!/bin/sh\n", 0o755)


def install_libraries(job: Job, root: Path) -> None:
    """Replaces the machine's copies, since sudo and the units drop LD_LIBRARY_PATH."""
    folder = root / "usr/lib" / sysconfig.get_config_var("MULTIARCH")
    for library in Path(job.libraries).glob("*.so*") if job.libraries else ():
        (folder / library.name).unlink(missing_ok=True)
        shutil.copy(library, folder)


def search_path(job: Job) -> str:
    prefixes = (f"/{OURS}", job.daos, job.avocado, *job.show, "/usr")
    return ":".join(f"{prefix}/bin" for prefix in prefixes) + ":/usr/sbin"


def make_etc(job: Job, etc: Path) -> None:
    (etc / "daos/certs").mkdir(parents=True)
    (etc / "daos/certs/clients").mkdir(0o700)
    os.chown(etc / "daos/certs/clients", IDS["daos_server"], IDS["daos_server"])
    for name in FROM_ETC:
        if Path("/etc", name).exists():
            subprocess.run(["cp", "-RH", "--parents", name, etc], cwd="/etc", check=True)
    homes = {name: f"/home/{name}" for name in IDS} | {"root": "/root"}
    members = {"daos_server": USER, "daos_metrics": "daos_server,daos_agent"}
    files = {
        "passwd": [f"{name}:x:{n}:{n}::{homes[name]}:/bin/bash" for name, n in IDS.items()],
        "group": [f"{name}:x:{n}:{members.get(name, '')}" for name, n in IDS.items()]
        + ["users:x:100:", "mail:x:8:"],
        "shadow": [f"{name}:*:::::::" for name in IDS],
        "hosts": ["127.0.0.1 localhost"]
        + [f"{address} {host} {host}.lab.test" for host, address in job.addresses().items()],
        "nsswitch.conf": [f"{table}: files" for table in ("passwd", "group", "shadow", "hosts")],
        "pam.d/other": [f"{kind} required pam_permit.so"
                        for kind in ("auth", "account", "password", "session")],
        "sudoers": [f'Defaults secure_path="{search_path(job)}", !syslog, !pam_session, !fqdn',
                    'Defaults env_keep += "D_POLL_TIMEOUT D_POST_* D_MRECV_BUF FI_OFI_RXM_*"',
                    f"root,{USER} ALL=(ALL:ALL) NOPASSWD: ALL"],
        "lab/path": [search_path(job)],
        "lab/machine.json": [json.dumps(job.machine)],
        "lab/meminfo": memory.host_meminfo(job.engines_per_host, job.ramdisk_gib).splitlines(),
    }
    files["lab/daos_server.keys"] = ["telemetry_upstream_only: true", "allow_scrubber: true"] if job.programs else []
    if job.programs and not job.corrections:
        files["lab/daos_server.keys"].append("disable_engine_corrections: true")
    if job.drives:
        files["lab/daos_server.keys"].append("allow_thp: true")
        files["ld.so.preload"] = [f"/{OURS}/no_hugepages.so"]  # also for upstream's setuid helper
    for name, lines in files.items():
        write(etc / name, "".join(line + "\n" for line in lines))
    link(etc / "mtab", "/proc/self/mounts")


def build(job: Job, lab: Path) -> None:
    """Fills lab/root, of which each host mounts or copies the parts."""
    root = lab / "root"
    for number, folder in enumerate(shown(job)):
        overlay(lab, folder, number)
    install_programs(job, root / job.daos[1:])
    install_stand_ins(job, root)
    if job.drives:
        install_spdk_stand_ins(job, root)
    install_libraries(job, root)
    make_etc(job, root / "etc")
    for folder in ("run/lab", f"home/{USER}"):
        (root / folder).mkdir(parents=True, exist_ok=True)
    os.chown(root / "home" / USER, IDS[USER], IDS[USER])
