---
- name: Make the CA's directory for Ansible's user
  ansible.builtin.file:
    path: "{{ daos_plan.authority.directory }}"
    state: directory
    owner: "{{ daos_plan.authority.owner }}"
    mode: "0700"
  when: inventory_hostname == daos_plan.authority.made_on

- name: Create the CA
  daos.control_plane.authority:
    system: "{{ daos_description }}"
    days: "{{ daos_certificate_days }}"
  run_once: true
  when: daos_plan.authority.creates

- name: Set up the host that runs dmg
  when: inventory_hostname == daos_dmg_host
  block:
    - name: Install the programs
      ansible.builtin.import_tasks: install.yml
      vars:
        daos_install: {roles: [admin], packages: "{{ daos_host.missing_packages | select('==', 'daos-control-plane-admin') | list }}"}

    - name: Install the files of dmg
      daos.control_plane.bundle:
        system: "{{ daos_description }}"
        sets_up: true
        certify: [admin]

- name: Read the state of the hosts again
  ansible.builtin.import_tasks: compare.yml

- name: Read the state of the system again
  ansible.builtin.import_tasks: survey_system.yml

- name: Plan again
  ansible.builtin.import_tasks: plan.yml
