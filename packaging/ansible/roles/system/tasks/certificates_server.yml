---
- name: Install the server's certificates
  daos.control_plane.bundle:
    system: "{{ daos_description }}"
    certify: [server]
  when: not (ansible_check_mode and daos_authority.changed)

- name: Make the server load them
  daos.control_plane.service:
    role: server
    allow: [reload]

# A reload succeeds also if the server refuses the files.
- name: Check what the server uses
  daos.control_plane.certificates:
    address: "{{ daos_member.address }}"
    serial: "{{ daos_authority.serial }}"
  delegate_to: "{{ daos_dmg_host }}"
  when: daos_system.answers and daos_member.address != '' and 'start' not in daos_host.needs.server and not ansible_check_mode

- name: Check the system
  ansible.builtin.import_tasks: gate.yml
