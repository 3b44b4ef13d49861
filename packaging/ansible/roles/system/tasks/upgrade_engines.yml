---
# "Upgrade the engines" of docs/upgrade.md.
- name: Download upstream's packages while the engines run
  daos.control_plane.packages:
    names: "{{ daos_upstream_packages }}"
    download: true
  when: daos_upstream_plan.changes | default([]) | length > 0 and not ansible_check_mode

- name: Stop all engines, which lasts after a failure until you repeat the run
  daos.control_plane.engine_upgrade:
    step: stop
    selected: "{{ daos_selected_addresses }}"
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true
  when: daos_engine_plan.stops

- name: Install upstream's packages
  daos.control_plane.packages:
    names: "{{ daos_upstream_packages }}"
  when: daos_upstream_plan.changes | default([]) | length > 0

- name: Start the services that upstream's packages have stopped # noqa: command-instead-of-module
  ansible.builtin.command: # unlike the module, this waits for a start that is under way
    argv: "{{ ['systemctl', 'enable', '--now', 'daos_server'] + ['daos_agent'] * ('client' in daos_roles) }}"
  when: daos_member.maintenance == '' and (daos_member.ranks or 'start' not in daos_host.needs.server)
  changed_when: true

- name: Start the engines
  daos.control_plane.engine_upgrade:
    step: start
    selected: "{{ daos_selected_addresses }}"
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true

- name: Wait until the system is fit for maintenance again
  daos.control_plane.health:
    serving: "{{ daos_selected_addresses }}"
    ignore: [VERSION_MIXED]
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true
  when: not ansible_check_mode
