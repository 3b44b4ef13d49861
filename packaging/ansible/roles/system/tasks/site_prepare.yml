---
# Changes no running service. Its refusals come before the first file of a host that is set up.
- name: Read the inventory
  ansible.builtin.import_tasks: survey_inventory.yml

- name: Install the packages
  ansible.builtin.package:
    name: >-
      {{ daos_server_packages * ('server' in daos_roles) + daos_client_packages * ('client' in daos_roles)
         + daos_roles | map('replace', 'client', 'agent') | map('regex_replace', '^', 'daos-control-plane-') | list }}
    state: present
    update_cache: "{{ not ansible_check_mode }}"

- name: Read the state of the hosts
  ansible.builtin.import_tasks: survey_hosts.yml

- name: Compare the files with the inventory and the template
  daos.control_plane.bundle:
    system: "{{ daos_description }}"
    configure: "{{ daos_managed_roles | reject('in', daos_host.new) | list }}"
  check_mode: true
  register: daos_drift
  changed_when: ansible_check_mode and (daos_drift.changed or daos_host.new | length > 0)

- name: Make the bundles for new hosts
  daos.control_plane.authority:
    system: "{{ daos_description }}"
    days: "{{ daos_certificate_days }}"
    # A directory that is offline looks like a new one.
    create: >-
      {{ groups.daos_servers | difference(ansible_play_hosts_all) | length == 0 and
         daos_selected_hosts_info | rejectattr('empty') | list | length == 0 }}
  run_once: true
  when: daos_selected_hosts_info | map(attribute='new') | flatten | length > 0

- name: Select this control plane instead of upstream's
  ansible.builtin.command:
    argv: [daos_switch, control-plane, "{{ item | replace('client', 'agent') }}"]
  environment:
    PATH: /opt/daos-control-plane/bin:/usr/sbin:/usr/bin:/sbin:/bin
  loop: "{{ daos_host.unselected }}"
  changed_when: true

- name: Set up dmg on new administrators' hosts
  daos.control_plane.bundle:
    system: "{{ daos_description }}"
    certify: [admin]
  when: "'admin' in daos_host.new and not ansible_check_mode"

- name: Read the state of the system
  ansible.builtin.import_tasks: survey_system.yml

- name: Show what the host needs
  ansible.builtin.debug:
    msg: "{{ daos_plan }}"
  when: daos_plan | length > 0
  changed_when: ansible_check_mode and daos_host.needs.server | default([]) | length > 0
  vars:
    daos_plan: "{{ (lookup('ansible.builtin.template', 'plan.j2') or '').strip().splitlines() }}"

- name: Stop at what this run may not do
  ansible.builtin.fail:
    msg: "{{ daos_refusal }}"
  when: "'server' in daos_roles and not ansible_check_mode and daos_refusal | length > 0"

- name: Choose the servers that get a step of their own
  ansible.builtin.set_fact:
    daos_has_step: "{{ not ansible_check_mode and (daos_is_held or daos_server_has_work and 'start' not in daos_server_needs) }}"
  when: "'server' in daos_roles"

- name: Set up and start the servers that do not run
  when: "'start' in daos_host.needs.server | default([]) and not ansible_check_mode"
  block:
    - name: Install the files of the servers that do not run
      daos.control_plane.bundle:
        system: "{{ daos_description }}"
        certify: "{{ daos_host.new | intersect(['server']) | list }}"
        configure: "{{ daos_managed_roles | intersect(['server']) | list }}"

    - name: Start the servers
      daos.control_plane.service:
        role: server
        allow: [enable, start]
