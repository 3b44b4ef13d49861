---
- name: Take the host out of service
  ansible.builtin.import_tasks: enter.yml
  when: daos_step.enters

- name: Install the configuration
  daos.control_plane.bundle:
    system: "{{ daos_description }}"
    configure: [server]
  when: daos_step.runs and 'server' in daos_host.differs

- name: Make the server load it
  daos.control_plane.service:
    role: server
    allow: "{{ ['enable', 'reload', 'reexec'] + ['restart'] * daos_step.restarts }}"
  when: daos_step.runs

- name: Return the host to service
  ansible.builtin.import_tasks: exit.yml
  when: daos_is_held or daos_step.enters

- name: Check the system
  ansible.builtin.import_tasks: gate.yml
