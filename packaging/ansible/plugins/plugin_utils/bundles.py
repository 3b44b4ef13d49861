"""Makes bundles on the control host, as the user who runs Ansible. Keys stay out of variables and results."""
import fcntl
import os
import subprocess
import tempfile
from pathlib import Path
from typing import Dict, List, Tuple

from ..module_utils.programs import Answer, Failure, Json, find
from ..module_utils.roles import PROGRAMS

Bundles = Dict[str, str]
DEFAULT_IDENTITY = {"name": "daos_server", "port": 10001}


def daos_server(*argv: str) -> Answer:
    program = find("daos_server")
    if program is None:
        raise Failure("The control host makes the bundles, so install daos-control-plane-server there. "
                      "The package starts no service.")
    done = subprocess.run([program, "--json", *argv], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          check=False)
    return Answer(["daos_server", *argv], done.returncode, done.stdout, done.stderr)


def ca_directory(system: Json) -> Path:
    return Path(system["ca_dir"]).expanduser().absolute()


def list_certificates(directory: Path) -> Dict[str, Json]:
    """By the names of their files. The command fails for an expired certificate, but lists it."""
    answer = daos_server("cert", "show", str(directory))
    found = {Path(entry["path"]).stem: entry for entry in reversed(answer.response.get("certificates", []))
             if Path(entry["path"]).parent.name != "clients"}
    if "daosCA" not in found or not os.access(directory, os.W_OK):
        raise Failure(f"New and renewed certificates need the CA. Bring its directory back to {directory} and let "
                      "Ansible's user own it, or set daos_ca_dir. Only a run without --limit on empty hosts creates "
                      "a CA." + f"\n{answer.error}" * (not answer.ok))
    return found


def run_create(directory: Path, system: Json, *options: str) -> Answer:
    return daos_server("bundle", "create", str(directory), "--servers", ",".join(system["servers"]), "--replicas",
                       ",".join(system["replicas"]), "--template", os.path.expanduser(system["template"]),
                       *options).checked()


def read_identity(system: Json) -> Json:
    """The name and the port of the template."""
    with tempfile.TemporaryDirectory() as directory:
        summary = run_create(Path(directory), system, "--config-only").response
    return {key: summary[key] or default for key, default in DEFAULT_IDENTITY.items()}


def create_bundles(directory: Path, system: Json, *options: str) -> Answer:
    """Without these options, a default in the template would leave hosts and bundles with the value that they have."""
    identity = read_identity(system)
    return run_create(directory, system, f"--name={identity['name']}", f"--port={identity['port']}", *options)


def read_bundles(directory: Path) -> Bundles:
    return {role: (directory / f"{role}.bundle").read_text("utf-8") for role in PROGRAMS}


def select(bundles: Bundles, roles: List[str]) -> Bundles:
    return {role: bundles[role] for role in roles}


def update_bundles(system: Json) -> Tuple[bool, Bundles]:
    """Whether they have changed, and the bundles. Hosts with different templates take turns in the CA's directory."""
    directory = ca_directory(system)
    list_certificates(directory)
    with open(directory / ".lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        files = create_bundles(directory, system, "--force").response["files"]
        return any(file["action"] in ("created", "replaced") for file in files), read_bundles(directory)


def make_temporary(system: Json, *options: str) -> Tuple[Json, Bundles]:
    with tempfile.TemporaryDirectory() as directory:
        return create_bundles(Path(directory), system, *options).response, read_bundles(Path(directory))


def make_configurations(system: Json) -> Tuple[Json, Bundles]:
    return make_temporary(system, "--config-only")


def make_trials(system: Json) -> Bundles:
    """Only a bundle with certificates can be tried on a new host. No host will ever trust the CA of these."""
    return make_temporary(system, "--key", "ec:P-256")[1]
