---
- name: Prepare SSH
  ansible.builtin.import_tasks: survey_inventory.yml

- name: Read the state of the hosts
  ansible.builtin.import_tasks: survey_hosts.yml

- name: Read the state of the system
  ansible.builtin.import_tasks: survey_system.yml
