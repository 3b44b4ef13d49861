"""Decides what a playbook does, before it changes anything."""
from ..module_utils.programs import Json
from ..plugin_utils.control import Action
from ..plugin_utils.plan_reboot import plan_reboot
from ..plugin_utils.plan_site import plan_site
from ..plugin_utils.rules import Run, check_set_up
from ..plugin_utils.trust import check_authority


def plan_certificates(run: Run) -> Json:
    check_set_up(run)
    return {"order": [], "steps": {}, "report": []}


PLANNERS = {"site": plan_site, "reboot": plan_reboot, "certificates": plan_certificates}


class ActionModule(Action):
    ARGUMENTS = {"playbook": {"choices": list(PLANNERS), "required": True},
                 "system": {"type": "dict", "required": True}, "restart_servers": {"type": "bool", "default": False},
                 "allow_unavailable": {"type": "bool", "default": False}}

    def perform(self, params: Json, task_vars: Json) -> Json:
        run = Run(params, task_vars, self._task.delegate_to)
        plan = PLANNERS[params["playbook"]](run)
        if params["playbook"] == "certificates":  # for a new host, host_info has done this
            check_authority(self, params["system"], task_vars)
        # The system refuses the maintenance of another administrator, whose run may still be at work.
        for server in run.servers:
            if server.is_held and not server.is_ending:
                self.call("maintenance", task_vars, address=server.address, state="present", reason=run.reason,
                          held=True, only_check=True, allow_unavailable=params["allow_unavailable"])
        return plan
