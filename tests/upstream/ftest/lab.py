"""Process 1 of a lab: boots the hosts, runs upstream's launcher on one, and keeps the results.

The kernel ends all hosts and frees their files when this process exits.
"""

import json
import os
import shlex
import shutil
import subprocess
import sys
import time
from pathlib import Path

import drives
import image
import memory
import plan
from job import FTEST, HERE, USER, Job

HOME = f"/home/{USER}"
BOOT_TIMEOUT_S = 120
AVOCADO_CONF = f"""[datadir.paths]
logs_dir = {HOME}/avocado/job-results
data_dir = {HOME}/avocado/data
[job.output]
loglevel = DEBUG
[runner.timeout]
after_interrupted = 120
process_alive = 120
process_died = 120
[sysinfo.collect]
enabled = off
"""


def boot_hosts(job: Job, lab: Path, hosts: dict[str, subprocess.Popen[bytes]]) -> None:
    subprocess.run(["ip", "link", "add", "br0", "up", "type", "bridge"], check=True)
    for host, address in job.addresses().items():
        with open(lab / f"{host}.log", "w") as log:
            hosts[host] = subprocess.Popen(
                ["unshare", "--mount", "--net", "--ipc", "--uts", "--pid", "--kill-child",
                 HERE / "boot", lab, host, address, *image.shown(job), HOME, "/run/lab"],
                stdin=subprocess.PIPE, stdout=log, stderr=log,
                start_new_session=True)  # the scheduler shares the cores among sessions
    deadline = time.monotonic() + BOOT_TIMEOUT_S
    for host, process in hosts.items():
        while not (lab / "root/run/lab" / host).exists():
            if process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"{host} did not boot: {(lab / f'{host}.log').read_text()}")
            time.sleep(0.1)
        (lab / "root/run/lab" / job.addresses()[host]).symlink_to(host)


def python_path(job: Job) -> str:
    folders = [f"/{image.OURS}/site", job.avocado]
    for prefix in (job.avocado, job.daos):
        folders += [str(path) for path in Path(prefix).glob("lib*/python3*/*-packages")]
    return ":".join(folders)


def prepare_home(job: Job, home: Path) -> None:
    image.write(home / ".config/avocado/avocado.conf", AVOCADO_CONF)
    image.write(home / "lab.yaml", plan.extra_yaml(job.parameters))
    launch = ["env", f"PYTHONPATH={python_path(job)}", "DAOS_TEST_FABRIC_IFACE=eth0",
              "DAOS_TEST_CONTROL_IFACE=eth0", f"D_PROVIDER={job.provider}", "python3", "launch.py",
              "--test_servers", ",".join(job.server_hosts()),
              "--test_clients", ",".join(job.client_hosts()),
              "--timeout_multiplier", str(job.timeout_factor), "--extra_yaml", f"{HOME}/lab.yaml",
              "--scm_size", str(job.ramdisk_gib), "--user_create", "--sparse", "--disable_stop_daos",
              f"./{job.name}.py", *job.methods]
    image.write(home / "launch", f"cd {shlex.quote(job.daos)}/{FTEST} && {shlex.join(launch)}\n")
    if Path(job.cache, "daosCA.tar").exists():
        shutil.copy(Path(job.cache, "daosCA.tar"), home)
    subprocess.run(["chown", "-R", f"{image.IDS[USER]}:{image.IDS[USER]}", home], check=True)


def launch(job: Job, lab: Path) -> None:
    with open(lab / "root" / HOME[1:] / "launch.log", "w") as log:
        ssh = subprocess.Popen([lab / "root" / image.OURS / "bin/ssh",
                                f"{USER}@{job.client_hosts()[0]}", "sh launch"],
                               env={"LAB_SOCKETS": str(lab / "root/run/lab")},
                               stdin=subprocess.PIPE, stdout=log, stderr=log)
    assert ssh.stdin
    ssh.stdin.close()
    while ssh.poll() is None:
        if memory.is_short(job.engines):
            raise RuntimeError("the machine ran out of memory")
        time.sleep(0.2)


def keep_results(job: Job, lab: Path) -> None:
    home, results = lab / "root" / HOME[1:], Path(job.results)
    jobs = home / "avocado/job-results"
    for file in (home / "launch.log", jobs / "latest/results.json", jobs / "latest/job.log"):
        if file.exists():
            shutil.copy(file, results)
    logs = [jobs / "launch", *lab.glob("*.log"), *lab.glob("hosts/*/var/log/journal"),
            *lab.glob("hosts/*/var/tmp/daos_testing")]
    subprocess.run(["tar", "-c", "-I", "gzip -1", "-f", results / "logs.tar.gz", "-C", lab,
                    *(path.relative_to(lab) for path in logs if path.exists())])
    if (home / "daosCA.tar").exists():
        os.makedirs(job.cache, exist_ok=True)
        os.replace(shutil.copy(home / "daosCA.tar", results), Path(job.cache, "daosCA.tar"))


def main() -> None:
    job = Job(**json.loads(Path(sys.argv[1]).read_text()))
    if os.getpid() != 1 or os.readlink("/proc/self/ns/mnt") in job.machine:
        sys.exit("lab.py must be started by run")
    Path("/proc/self/oom_score_adj").write_text("1000")
    os.umask(0o022)
    lab = Path(job.results, "lab")
    lab.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "lab", lab], check=True)
    problem = ""
    hosts: dict[str, subprocess.Popen[bytes]] = {}
    try:
        image.build(job, lab)
        drives.make(job, lab)
        prepare_home(job, lab / "root" / HOME[1:])
        boot_hosts(job, lab, hosts)
        launch(job, lab)
    except (OSError, RuntimeError, subprocess.CalledProcessError) as error:
        problem = f"lab: {error}"
    for host in hosts.values():
        host.kill()
    keep_results(job, lab)
    Path(job.results, "ended").write_text(problem)


if __name__ == "__main__":
    main()
