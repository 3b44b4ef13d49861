---
# The run itself causes a mix of releases, and ends it. Until it has started the engines again, health has nothing to judge.
- name: Wait until the system is fit for maintenance
  daos.control_plane.health:
    serving: "{{ daos_selected_addresses }}"
    ignore: "{{ ['VERSION_MIXED'] + ['ENGINE_MIXED'] * daos_engine_plan.is_due | default(false) }}"
  delegate_to: "{{ daos_dmg_host }}"
  when: not daos_engine_plan.is_unfinished | default(false)
