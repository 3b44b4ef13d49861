"""Installs bundles. The action plugin of the same name makes them on the control host."""
from typing import List

from ..module_utils.programs import Answer, Host, Json, run_module
from ..module_utils.roles import PROGRAMS, Service

DOCUMENTATION = """
module: bundle
short_description: Install the configuration or the certificates of a host's roles
description:
  - Runs C(bundle install), and notes what a running service needs to load the files. It does not touch the service.
  - Returns that in C(needs), and the keys that ask for each action in C(causes).
options:
  configure: {description: The roles whose configuration is installed., type: list, elements: str, default: []}
  certify: {description: The roles whose certificates are installed., type: list, elements: str, default: []}
  sets_up: {description: The certified roles are new on this host., type: bool, default: false}
  system: {description: 'The C(servers), C(replicas), C(template) and C(ca_dir).', type: dict, required: true}
"""


def install(host: Host, role: str, bundle: str, *options: str) -> Answer:
    answer = host.attempt(PROGRAMS[role], "--json", "bundle", "install", "--force", *options, "-", stdin=bundle)
    if answer.ok and "apply" not in answer.response or "later release" in answer.error:
        answer.ok = False
        answer.error = f"This host's {PROGRAMS[role]} is older than the collection. Run the playbook upgrade first."
    return answer.checked()


def show(file: Json) -> Json:
    """The product hides the values that are secret."""
    if not file["changes"]:
        return {"prepared": f"{file['path']}: {file['action']}{', with the same settings' * file['text_only']}"}
    return {"before_header": file["path"], "after_header": file["path"],
            "before": "".join(f"{c['key']}: {c['old']}\n" for c in file["changes"] if c["old"] is not None),
            "after": "".join(f"{c['key']}: {c['new']}\n" for c in file["changes"] if c["new"] is not None)}


def converge(host: Host, role: str, bundle: str, options: List[str], result: Json) -> None:
    plan = install(host, role, bundle, *options, "--dry-run").response
    files = [file for file in plan["files"] if file["changed"]]
    needs = set()
    for file in files:
        for cause in file["changes"] or [{"key": file["path"], "apply": file["apply"]}]:
            if cause["apply"] != "none":
                needs.add(cause["apply"])
                result["causes"][role].setdefault(cause["apply"], []).append(cause["key"])
    result["diff"] += map(show, files)
    result["needs"][role] = sorted(needs.union(result["needs"][role]))
    if not files:
        return
    result["changed"] = True
    result["differs"].append(role)
    if host.dry_run:
        return
    if needs and role != "admin":
        service = Service(host, role)
        service.note(service.noted() | needs)
    answer = install(host, role, bundle, *options)
    result["notices"] += answer.warnings


def install_all(host: Host) -> Json:
    result: Json = {"changed": False, "differs": [], "diff": [], "notices": [],
                    "needs": {role: [] for role in PROGRAMS}, "causes": {role: {} for role in PROGRAMS}}
    for role, bundle in host.params["trials"].items():
        install(host, role, bundle, "--replace-ca", "--dry-run")
    for role, bundle in host.params["certificates"].items():
        converge(host, role, bundle, ["--keep-config"], result)
    for role, bundle in host.params["configurations"].items():
        converge(host, role, bundle, [], result)
    return result


if __name__ == "__main__":
    BUNDLES = {"type": "dict", "default": {}, "no_log": True}
    run_module(install_all, trials=BUNDLES, certificates=BUNDLES, configurations=BUNDLES)
