"""Surveys a host, and compares its files with the inventory and the template."""
from ..module_utils.programs import Failure, Json
from ..plugin_utils.bundles import ca_directory, list_certificates, make_configurations, make_trials, select
from ..plugin_utils.control import Action
from ..plugin_utils.trust import check_authority

REPLACING = {"client": "daos-control-plane-agent", "admin": "daos-control-plane-admin"}


class ActionModule(Action):
    ARGUMENTS = {"roles": {"type": "list", "elements": "str", "required": True}, "system": {"type": "dict"},
                 "packages": {"type": "list", "elements": "str", "default": []},
                 "keep_config": {"type": "bool", "default": False}}

    def compare(self, host: Json, params: Json, task_vars: Json) -> None:
        host.update(managed=[] if params["keep_config"] else host["roles"], differs=[], causes={}, identity=None)
        # Upstream's agent and dmg cannot compare, so their files count as different until our package is there.
        host["differs"] = [role for role in host["managed"]
                           if role not in host["new"] and REPLACING.get(role) in host["missing_packages"]]
        compared = [role for role in host["managed"] if role not in host["new"] + host["differs"]]
        tried = [role for role in host["new"] if role in host["programs"]]
        if not host["managed"] and not host["new"]:
            return
        summary, configurations = make_configurations(params["system"])
        host["identity"] = f"name {summary['name']}, port {summary['port']}"
        if not compared and not tried:
            return
        # The programs that a new host still lacks can be what its configuration names.
        trials = select(make_trials(params["system"]), tried) if tried and not host["missing_packages"] else {}
        if trials:
            self.carry_key()
        drift = self.call("bundle", task_vars, configurations=select(configurations, compared), trials=trials)
        host.update(differs=host["differs"] + drift["differs"], causes=drift["causes"])
        host["needs"] = {role: sorted({*needs, *drift["needs"][role]}) for role, needs in host["needs"].items()}
        if task_vars["ansible_check_mode"]:
            host.update(changed=drift["changed"], diff=drift["diff"])

    def perform(self, params: Json, task_vars: Json) -> Json:
        if not params["roles"]:
            return {"roles": [], "new": [], "settled": True}
        host = self.call("host_info", task_vars, roles=params["roles"], packages=params["packages"])
        host["is_control_host"] = self._connection.transport == "local"
        if params["system"] is None:
            return host
        if host["other_versions"] and set(host["roles"]) - {"admin", *host["new"]}:
            raise Failure(f"The inventory names {', '.join(host['other_versions'])}, but this host has another "
                          "version. Correct the inventory, or change the version with the playbook upgrade.")
        if "client" in host["new"]:  # the plan of site decides about the other roles
            list_certificates(ca_directory(params["system"]))
        if host["new"]:
            check_authority(self, params["system"], task_vars)
        self.compare(host, params, task_vars)
        is_member = "server" not in host["roles"] or set(host["addresses"]) & set(task_vars["daos_system"]["members"])
        host["settled"] = bool(is_member) and not any([host["new"], host["missing_packages"], host["unselected"],
                                                       host["differs"], *host["needs"].values()])
        return host
