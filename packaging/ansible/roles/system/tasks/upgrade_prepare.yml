---
# Changes nothing, and has every refusal that can be foreseen.
- name: Survey
  ansible.builtin.import_tasks: survey.yml

- name: Check that the host can be upgraded
  ansible.builtin.import_tasks: upgrade_possible.yml

- name: Find the packages of the control plane
  daos.control_plane.packages:
    installed: "{{ daos_host.packages }}"
    release: "{{ daos_version }}"
  check_mode: true
  register: daos_own_plan

- name: Find upstream's packages
  daos.control_plane.packages:
    names: "{{ daos_upstream_packages }}"
  check_mode: true
  when: daos_upgrade_engines | bool
  register: daos_upstream_plan

- name: Show what the host gets
  ansible.builtin.debug:
    msg: "{{ daos_own_plan.changes + daos_upstream_plan.changes | default([]) }}"
  when: (daos_own_plan.changes + daos_upstream_plan.changes | default([])) | length > 0

- name: Plan the upgrade of the engines
  daos.control_plane.engine_upgrade:
    step: plan
    selected: "{{ daos_selected_addresses }}"
    pending: >-
      {{ daos_selected_servers | map('extract', hostvars) | selectattr('daos_upstream_plan.changed')
         | map(attribute='inventory_hostname') | map('extract', daos_system.hosts, 'address') | list }}
    new_servers: "{{ daos_selected_servers | map('extract', hostvars, 'daos_own_plan') | select('changed') | list | length > 0 }}"
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true
  when: daos_upgrade_engines | bool
  register: daos_engine_plan

- name: Check the system
  ansible.builtin.import_tasks: upgrade_gate.yml
  run_once: true
