---
- name: Prepare SSH
  ansible.builtin.import_tasks: survey_inventory.yml

- name: Install the programs
  ansible.builtin.import_tasks: install.yml

- name: Install the agent's files
  daos.control_plane.bundle:
    system: "{{ daos_description }}"
    sets_up: true
    certify: "{{ daos_host.new }}"
    configure: "{{ daos_host.managed }}"

- name: Bring the agent up to date
  ansible.builtin.import_tasks: agents.yml
  vars:
    daos_sets_up: true
