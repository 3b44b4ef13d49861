"""Creates and renews the certificates and the bundles in the CA's directory."""
from pathlib import Path
from typing import Dict, List, Optional

from ..module_utils.programs import Failure, Json
from ..plugin_utils.control import Action, create_bundles, daos_server

ROLES = ("server", "admin", "agent")
# Has the serial number of server.crt after a complete renewal, so that a repeated run only installs it.
STAMP = "renewed-by-ansible"


def list_certificates(directory: Path) -> Dict[str, Json]:
    """By the names of their files. The command fails for an expired certificate, but lists it."""
    answer = daos_server("cert", "show", str(directory))
    found = {Path(entry["path"]).stem: entry for entry in reversed(answer.response.get("certificates", []))
             if Path(entry["path"]).parent.name != "clients"}
    if "daosCA" not in found:
        raise Failure(f"New and renewed certificates need the CA. Bring its directory back to {directory} and let "
                      "Ansible's user own it, or set daos_ca_dir. Only a run without --limit on empty hosts creates "
                      f"a CA.\n{answer.error}")
    return found


def renew(directory: Path, params: Json, dry_run: bool) -> Json:
    found, days, issued = list_certificates(directory), params["days"], params["issued"]
    for name in {*ROLES, *issued}.difference(found):
        raise Failure(f"{directory} has no {name}.crt.")
    stamp = directory / STAMP
    is_repeat = stamp.exists() and stamp.read_text("utf-8") == found["server"]["serial"]

    def is_due(name: str) -> bool:
        return bool(days > 0 and found[name]["days_left"] < (days - 1 if is_repeat else days + 1))

    holders = [name for name in issued if name not in (*ROLES, "daosCA")]
    due = [*(ROLES if any(map(is_due, ROLES)) else ()), *filter(is_due, holders)]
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
    ARGUMENTS = {"days": {"type": "int", "required": True}, "create": {"type": "bool", "default": False},
                 "renew": {"type": "bool", "default": False}, "revocations": {},
                 "issued": {"type": "list", "elements": "str", "default": []}}

    def perform(self, params: Json, task_vars: Optional[Json]) -> Json:
        directory = Path(params["system"]["ca_dir"]).expanduser().absolute()
        is_new = params["create"] and not any(directory.glob("**/daosCA.crt"))
        result: Json = {"changed": is_new}
        if params["renew"]:
            result = renew(directory, params, self._task.check_mode)
        elif not is_new:
            list_certificates(directory)
        if self._task.check_mode:
            return result
        options = ["--days", str(params["days"])] if is_new else ["--force"]
        answer = create_bundles(str(directory), params["system"], *options)
        result["changed"] |= any(file["action"] in ("created", "replaced") for file in answer.response["files"])
        return result
