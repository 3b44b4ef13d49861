---
- name: Bring the agents up to date
  ansible.builtin.import_tasks: agents.yml

- name: Bring the engines up to date
  ansible.builtin.import_tasks: engines.yml
