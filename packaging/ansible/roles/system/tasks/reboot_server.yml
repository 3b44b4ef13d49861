---
- name: Reboot a host that is due
  when: daos_left_out == ''
  block:
    - name: Take the host out of service
      ansible.builtin.import_tasks: enter.yml

    - name: Reboot
      ansible.builtin.reboot:
        reboot_timeout: "{{ daos_reboot_timeout }}"

- name: Wait for the server
  daos.control_plane.service:
    role: server
    allow: [start]

# After the last host's maintenance, nothing else would show that the run is unfinished.
- name: Mark the run as begun
  ansible.builtin.command: install -D /dev/null /run/daos-ansible/reboot-begun
  args: {creates: /run/daos-ansible/reboot-begun}

- name: Return the host to service
  ansible.builtin.import_tasks: exit.yml
  when: daos_left_out == '' or daos_is_held

- name: Check the system
  ansible.builtin.import_tasks: gate.yml

- name: Mark the host as done
  ansible.builtin.file:
    path: /run/daos-ansible/reboot-begun
    state: absent
