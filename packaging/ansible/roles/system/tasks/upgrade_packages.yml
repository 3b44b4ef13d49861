---
- name: Upgrade the packages of the control plane
  ansible.builtin.package:
    name: "{{ daos_host.packages }}"
    state: latest # noqa: package-latest
    update_cache: "{{ not ansible_check_mode }}"
  when: daos_host.packages | length > 0
