"""The documentation of the action plugin, which decides on the control host."""
DOCUMENTATION = """
module: plan
short_description: Decide what a playbook does, or refuse the run
description:
  - Judges C(daos_system) and the C(daos_host) of the play's hosts, and changes nothing. Delegate it to the host of dmg.
  - Returns the servers that get a step in C(order), what each step does in C(steps), and a C(report).
options:
  playbook: {description: Whose rules apply., choices: [site, reboot, certificates], required: true}
  system: {description: As for C(bundle)., type: dict, required: true}
  restart_servers: {description: The run may restart servers., type: bool, default: false}
  allow_unavailable: {description: As for C(maintenance)., type: bool, default: false}
"""
