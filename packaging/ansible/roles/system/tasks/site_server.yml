---
- name: Change a running server
  when: "'start' not in daos_host.needs.server"
  block:
    - name: Take the host out of service
      ansible.builtin.import_tasks: enter.yml
      when: not daos_server_stays_up and daos_may_have_data

    - name: Install the configuration
      daos.control_plane.bundle:
        system: "{{ daos_description }}"
        configure: [server]
      when: "'server' in daos_drift.differs"

    - name: Make the server load it
      daos.control_plane.service:
        role: server
        allow: "{{ ['enable', 'reload', 'reexec'] + ['restart'] * (not daos_server_stays_up) }}"

- name: Return the host to service
  ansible.builtin.import_tasks: exit.yml
  when: daos_is_held or ('start' not in daos_host.needs.server and not daos_server_stays_up and daos_may_have_data)

- name: Check the system
  ansible.builtin.import_tasks: gate.yml
