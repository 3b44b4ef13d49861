"""The plan of the playbook reboot."""
from ..module_utils.programs import Json
from ..module_utils.reboots import boot_id
from .rules import LIMIT, Run, Server, check_set_up, refuse_obstacles


def find_obstacle(server: Server) -> str:
    if server.host["boot_id"] == boot_id():
        return f"Ansible runs on this host. Add {LIMIT}, and run the playbook for it from another host."
    if server.is_held_by_others:
        return server.describe_hold()
    if not server.can_join:
        return f"no rank that can join. Add {LIMIT}, and reboot by hand."
    if "enable" in server.needs:
        return "the server would not start at the boot. Run there: systemctl enable daos_server"
    return ""


def plan_reboot(run: Run) -> Json:
    check_set_up(run)
    refuse_obstacles(run.servers, find_obstacle)
    selection = {server.name for server in run.servers}
    # A run with further hosts is a new one, and so is a run that would have nothing to do.
    done = [server.name for server in run.servers if selection <= set(server.host["rebooted_with"])]
    if set(done) == selection and not any(server.is_held for server in run.servers):
        done = []
    steps = {server.name: {"reboots": server.name not in done} for server in run.servers
             if server.name not in done or server.is_held}
    return {"order": list(steps), "steps": steps, "all_in_service": not any(server.is_held for server in run.servers),
            "report": [f"Already rebooted by the unfinished run: {', '.join(done)}"] * bool(done)}
