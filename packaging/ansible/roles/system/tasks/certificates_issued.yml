---
- name: Install the issued certificates
  ansible.builtin.copy:
    src: "{{ daos_authority.directory }}/{{ item.key }}.crt"
    dest: "{{ item.value }}"
    mode: "0644"
  loop: "{{ daos_issued | dict2items }}"
  diff: false
