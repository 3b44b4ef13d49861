"""Creates and renews the certificates and the bundles in the CA's directory."""
import os
import shutil
import tempfile
from pathlib import Path
from typing import Dict, List

from ..module_utils.programs import Failure, Json
from ..plugin_utils.bundles import ca_directory, create_bundles, daos_server, list_certificates, update_bundles
from ..plugin_utils.control import Action

ROLES = ("server", "admin", "agent")
# Has the serial number of server.crt after a complete renewal, so that a repeated run only installs it.
STAMP = "renewed-by-ansible"


def check_revocations(found: Dict[str, Json], params: Json) -> None:
    """Judges copies of the certificates by the system's list, which only a renewal writes to the CA's directory."""
    with tempfile.TemporaryDirectory() as directory:
        for name in {"daosCA", *ROLES, *params["issued"]}:
            shutil.copyfile(found[name]["path"], Path(directory, f"{name}.crt"))
        Path(directory, "revoked_certificates").write_text(params["revocations"], "utf-8")
        revoked = [name for name, entry in list_certificates(Path(directory)).items() if entry["state"] == "revoked"]
    if revoked:
        raise Failure("\n".join(["The run has changed nothing, because:", *(
            f"{name}.crt is revoked. " + ("Replace that key, as docs/certificates.md describes." if name in ROLES else
                                          f"Take {name} out of daos_issued.") for name in sorted(revoked))]))


def renew(directory: Path, params: Json, dry_run: bool) -> Json:
    found, days, issued = list_certificates(directory), params["days"], params["issued"]
    for name in {*ROLES, *issued}.difference(found):
        raise Failure(f"{directory} has no {name}.crt.")
    check_revocations(found, params)
    stamp = directory / STAMP
    is_repeat = stamp.exists() and stamp.read_text("utf-8") == found["server"]["serial"]

    def is_due(name: str) -> bool:
        return bool(days > 0 and found[name]["days_left"] < (days - 1 if is_repeat else days + 1))

    holders = [name for name in issued if name not in (*ROLES, "daosCA")]
    due = [*(ROLES if any(map(is_due, ROLES)) else ()), *filter(is_due, holders)]
    if due and not os.access(directory / "private/daosCA.key", os.R_OK):
        raise Failure(f"A renewal needs the key of the CA. Bring {directory}/private back for Ansible's user.")
    certificate_dir = Path(found["daosCA"]["path"]).parent
    if due and not dry_run:
        revocations = certificate_dir / "revoked_certificates.new"
        revocations.write_text(params["revocations"], "utf-8")
        revocations.replace(revocations.with_suffix(""))
        if "server" in due:
            daos_server("cert", "renew", str(directory), "--days", str(days)).checked()
        for name in filter(is_due, holders):
            daos_server("cert", "renew", str(directory), "--days", str(days), "--name", name).checked()
        found = list_certificates(directory)
        stamp.write_text(found["server"]["serial"], "utf-8")
    report: List[str] = []
    for name, entry in sorted(found.items()):
        verb = "Kept" if name not in due else "Would renew" if dry_run else "Renewed"
        if name in (*ROLES, *holders):
            report.append(f"{verb} {name}.crt, valid until {entry['not_after']}")
        elif name == "daosCA":  # `cert renew` decides on it
            report.append(f"The certificate of the CA is valid until {entry['not_after']}")
        elif entry["name"] and entry["state"] != "revoked":
            report.append(f"Not renewed, because no daos_issued names it: {name}.crt, valid until {entry['not_after']}")
    return {"changed": bool(due), "report": report, "directory": str(certificate_dir),
            "serial": found["server"]["serial"]}


class ActionModule(Action):
    ARGUMENTS = {"system": {"type": "dict", "required": True}, "days": {"type": "int", "required": True},
                 "renew": {"type": "bool", "default": False}, "revocations": {},
                 "issued": {"type": "list", "elements": "str", "default": []}}

    def perform(self, params: Json, task_vars: Json) -> Json:
        directory = ca_directory(params["system"])
        if not params["renew"]:
            if not self._task.check_mode:
                create_bundles(directory, params["system"], "--days", str(params["days"]))
            return {"changed": True}
        result = renew(directory, params, self._task.check_mode)
        if not self._task.check_mode:
            result["changed"] |= update_bundles(params["system"])[0]
        return result
