---
- name: Bring the engines up to date
  ansible.builtin.import_tasks: engines.yml
  vars:
    daos_sets_up: true

- name: End the plan
  ansible.builtin.import_tasks: plan_done.yml
