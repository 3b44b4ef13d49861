---
- name: Install the files of dmg and the agents
  daos.control_plane.bundle:
    system: "{{ daos_description }}"
    certify: "{{ daos_host.new | intersect(['client']) | list }}"
    configure: "{{ daos_managed_roles | reject('==', 'server') | list }}"
  when: (daos_drift.differs + daos_host.new) | reject('==', 'server') | list | length > 0 and not ansible_check_mode

- name: Bring the agents and the engines up to date
  ansible.builtin.import_tasks: finish.yml
  vars:
    daos_sets_up: true
