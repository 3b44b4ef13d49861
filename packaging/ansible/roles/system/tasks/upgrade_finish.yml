---
- name: Upgrade the other hosts
  ansible.builtin.import_tasks: upgrade_packages.yml
  when: "'server' not in daos_roles"

- name: Bring the agents and the engines up to date
  ansible.builtin.import_tasks: finish.yml
