---
# Without an answer at the start, no error can be told from an old one. The end of the run checks them all.
- name: Wait until health has no new error
  daos.control_plane.health:
    known: "{{ daos_system.errors }}"
  delegate_to: "{{ daos_dmg_host }}"
  when: daos_system.answers and not ansible_check_mode
