---
- name: Bring the agents up to date
  ansible.builtin.import_tasks: agents.yml

- name: Format and restart the engines that need it, if a variable allows that
  daos.control_plane.engines:
    servers: "{{ daos_selected_servers }}"
    addresses: "{{ daos_selected_servers_info | map(attribute='addresses') | list }}"
    others: "{{ groups.daos_servers | difference(daos_selected_servers) | list }}"
    replicas: "{{ daos_replicas }}"
    started: >-
      {{ daos_selected_servers | zip(daos_selected_servers_info) | selectattr('1.needs.server', 'contains', 'start')
         | map('first') | list if daos_sets_up | default(false) else [] }}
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
    daos_report: "{{ daos_engines.report | default([]) }}"
    daos_expected_errors: "{{ daos_engines.expected | default([]) }}"
