"""The plan of the playbook site."""
import os
from typing import Dict, List

from ..module_utils.programs import Failure, Json
from .bundles import ca_directory, list_certificates
from .rules import LIMIT, Run, Server, check_answer, is_switched_off, refuse, refuse_obstacles

MEANINGS = {"enable": "enable the service", "start": "start the service", "reload": "reload the service",
            "reexec": "reexec, and the engines keep running",
            "restart_engines": "reexec, and restart the engines if daos_restart_engines is set",
            "restart": "restart the service if daos_restart_servers is set",
            "restart_system": "all servers must change this at once, by hand",
            "format": "only a host without data can take this"}
WHILE_UP = {"enable", "reload", "reexec", "restart_engines"}


def describe(run: Run) -> List[str]:
    """One line for each thing to do, with its hosts."""
    lines: Dict[str, List[str]] = {}
    for name, host in run.hosts.items():
        texts = [f"install {', '.join(host['missing_packages'])}"] * bool(host["missing_packages"])
        for role in host["roles"]:
            if role in host["new"]:
                texts.append(f"{role}: set up, with certificates from {run.params['system']['ca_dir']}")
                continue
            texts += [f"{role}: install the configuration"] * (role in host["differs"])
            for need in host["needs"][role]:
                keys = ", ".join(host["causes"].get(role, {}).get(need, []))
                texts.append(f"{role}: {MEANINGS.get(need, need)}" + f" ({keys})" * bool(keys))
        for text in texts:
            lines.setdefault(text, []).append(name)
    held = [f"{server.name}: end the maintenance of an earlier run" for server in run.servers if server.is_held]
    return held + [f"{','.join(names)}: {text}" for text, names in lines.items()]


def plan_authority(run: Run) -> Json:
    """Whether the run creates the CA, and on which host root must make its directory."""
    new = [name for name, host in run.hosts.items() if host["new"]]
    directory = ca_directory(run.params["system"])
    # A directory that is offline looks like a new one.
    creates = (run.has_all_servers and run.dmg_host in run.hosts and
               all(host["empty"] for host in run.hosts.values()) and
               not any(directory.glob("**/daosCA.crt")))
    if not creates:
        try:
            if new:
                list_certificates(directory)
        except Failure as error:
            own = ("\nAn administrator without the CA uses a certificate of their own. See \"Several administrators\" "
                   "in docs/ansible.md.") * any("admin" in run.hosts[name]["new"] for name in new)
            raise Failure(f"Not set up: {', '.join(new)}.{own}\n{error}") from error
        return {"creates": False, "made_on": ""}
    existing = next(path for path in (directory, *directory.parents) if path.exists())
    if os.access(existing, os.R_OK | os.W_OK | os.X_OK):
        return {"creates": True, "made_on": ""}
    local = [name for name, host in run.hosts.items() if host["is_control_host"] and host["is_root"]]
    if existing == directory or not local:
        raise Failure(f"Ansible's user cannot create the CA in {directory}. Set daos_ca_dir, or run: "
                      f"sudo install -d -m 0700 -o {os.getuid()} {directory}")
    return {"creates": True, "made_on": local[0], "directory": str(directory), "owner": str(os.getuid())}


def may_go_on_unasked(run: Run) -> bool:
    """Only for servers that belong to no system: in the first set-up, or as replacements while the quorum is lost."""
    if any(server.host["has_rank"] or is_switched_off(server.host) for server in run.servers):
        return False
    return run.has_all_servers or run.system["reaches_servers"] or not run.servers


def may_have_data(run: Run, server: Server) -> bool:
    """A stopped server's storage may not be mounted."""
    return bool(server.address or not run.system["answers"] and server.host["has_run"] and not server.runs)


def has_work(server: Server) -> bool:
    host = server.host
    return bool(server.needs or server.is_held or "server" in host["differs"] or host["missing_packages"])


def restarts(server: Server) -> bool:
    return server.runs and not set(server.needs) <= WHILE_UP


def find_obstacle(run: Run, server: Server) -> str:
    keys = [key for need in server.needs if need not in {*WHILE_UP, "start", "restart"}
            for key in server.host["causes"].get("server", {}).get(need, [])]
    if server.is_held_by_others and has_work(server):
        return server.describe_hold()
    if server.address and not server.can_join and not server.runs and not server.is_new:
        return ("an administrator has excluded the ranks, and the server is stopped. Bring it back or retire it as "
                f"`dmg system health` says, or add {LIMIT}.")
    if keys and may_have_data(run, server):
        return (f"No restart of one server can apply {', '.join(keys)} to a host that may have data. Correct the "
                "template, or set daos_keep_config for the host. See docs/configure.md.")
    if restarts(server) and not server.is_held and not run.params["restart_servers"]:
        return ("the server needs a restart, which stops its engines. Add -e "
                "daos_restart_servers=true to restart each in maintenance, or correct the template.")
    return ""


def check_templates(run: Run) -> List[str]:
    identities = {server.host["identity"]: server.name for server in run.servers if server.host["identity"]}
    described = "; ".join(f"that of {name} has {identity}" for identity, name in identities.items())
    return [f"All templates must have the same name and port: {described}."] * (len(identities) > 1)


def plan_site(run: Run) -> Json:
    refuse(check_templates(run))
    plan = {"authority": plan_authority(run), "report": describe(run), "order": [], "steps": {},
            "sets_up_dmg": "admin" in run.hosts.get(run.dmg_host, {}).get("new", []) and not run.is_check}
    if plan["sets_up_dmg"]:
        return plan  # and is made again when the system can be asked
    if not run.system["answers"] and not may_go_on_unasked(run):
        if "admin" in run.hosts.get(run.dmg_host, {}).get("new", []):
            raise Failure(f"Nothing can be checked without dmg. First run site with --limit {run.dmg_host}.")
        check_answer(run.system)
    refuse_obstacles(run.servers, lambda server: find_obstacle(run, server))
    steps = {server.name: {"restarts": restarts(server), "runs": server.runs,
                           "enters": restarts(server) and bool(server.address)}
             for server in run.servers if server.is_held or server.runs and has_work(server)}
    started = [server.name for server in run.servers if not server.runs]
    moves_replicas = any("mgmt_svc_replicas" in keys for server in run.servers
                         for keys in server.host["causes"].get("server", {}).values())
    concerns_clients = run.has_clients and (moves_replicas or not run.system["members"])
    return {**plan, "may_cure": any(server.is_held or not server.runs or restarts(server) for server in run.servers),
            "afterwards": ["For the agents, run the playbook clients"] * concerns_clients,
            "order": list(steps), "steps": steps, "started": started,
            "all_in_service": not any(server.is_held or server.address and not server.runs for server in run.servers),
            "changing": [server.name for server in run.servers
                         if "restart_engines" in server.needs and server.runs and not restarts(server)]}
