---
- name: Reboot the host, unless the unfinished run has done that
  when: daos_step.reboots
  block:
    - name: Take the host out of service
      ansible.builtin.import_tasks: enter.yml

    - name: Record the reboot for a repeated run
      daos.control_plane.reboot_mark:
        selection: "{{ daos_system.hosts | list }}"

    - name: Reboot
      ansible.builtin.reboot:
        reboot_timeout: "{{ daos_reboot_timeout }}"

- name: Wait for the server
  daos.control_plane.service:
    role: server
    allow: [start]

- name: Return the host to service
  ansible.builtin.import_tasks: exit.yml

- name: Wait until the system is fit for maintenance again
  daos.control_plane.health:
    serving: "{{ daos_selected_addresses }}"
  delegate_to: "{{ daos_dmg_host }}"
  when: not ansible_check_mode
