---
# Changes no running service. Its refusals come before the first change of a server.
- name: Read the state of the system
  ansible.builtin.import_tasks: survey_system.yml

- name: Read the state of the hosts
  ansible.builtin.import_tasks: compare.yml

- name: End here if the system is healthy and nothing differs
  ansible.builtin.meta: end_play
  when: >-
    daos_system.settled and ansible_play_hosts_all | map('extract', hostvars, 'daos_host') | rejectattr('settled') | list == []

- name: Prepare SSH
  ansible.builtin.import_tasks: survey_inventory.yml

- name: Find the hosts in the system
  ansible.builtin.import_tasks: survey_system.yml

- name: Plan the run
  ansible.builtin.import_tasks: plan.yml

- name: Set up dmg, and plan again with the system's answer
  ansible.builtin.include_tasks: site_dmg.yml
  when: daos_plan.sets_up_dmg

- name: Install the programs
  ansible.builtin.import_tasks: install.yml

- name: Install the files of dmg, and of the servers that do not run
  daos.control_plane.bundle:
    system: "{{ daos_description }}"
    sets_up: true
    certify: "{{ daos_host.new }}"
    configure: "{{ daos_host.managed | select('in', daos_idle_roles) | list }}"
  when: (daos_host.new + daos_host.differs) | select('in', daos_idle_roles) | list | length > 0
  vars:
    daos_idle_roles: "{{ ['admin'] + ['server'] * (inventory_hostname in daos_plan.started) }}"

- name: Start the servers that do not run
  daos.control_plane.service:
    role: server
    allow: [enable, start]
  when: inventory_hostname in daos_plan.started
