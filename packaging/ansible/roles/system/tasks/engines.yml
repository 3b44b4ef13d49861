---
- name: Format and restart the engines that need it, if a variable allows that
  daos.control_plane.engines:
    servers: "{{ daos_system.hosts }}"
    all_names: "{{ daos_system.names }}"
    replicas: "{{ daos_system.replicas }}"
    started: "{{ daos_plan.started | default([]) }}"
    changing: "{{ daos_plan.changing | default([]) }}"
    format: "{{ daos_sets_up | default(false) and daos_format | bool }}"
    restart: "{{ daos_restart_engines }}"
    drain: "{{ daos_drain }}"
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true
  when: daos_system.answers or not ansible_check_mode
  register: daos_engines

- name: Report
  ansible.builtin.import_tasks: report.yml
  vars:
    daos_report: "{{ daos_engines.report | default([]) + daos_plan.afterwards | default([]) }}"
    daos_expected_errors: "{{ daos_engines.expected | default([]) }}"
    daos_may_cure: "{{ daos_engines.changed | default(false) or daos_plan.may_cure | default(false) }}"
