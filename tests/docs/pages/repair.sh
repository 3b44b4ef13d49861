# shellcheck shell=bash
new_system 3
new_value
dmg system set-attr note:first

damage_database() {
	systemctl stop daos_server
	for file in /mnt/daos0/control_raft/metadata*; do echo damaged >"$file"; done
	systemctl start daos_server
	block repair-one-replica
	printed 'the leader sends the database'
	shown repair .
}
safely host1 damage_database
eventually replicas_agree 3
eventually joined 3
dmg system get-attr note | grep first
eventually value_is_intact

dmg system stop --ranks 2
dmg pool exclude tank --ranks 2
block bring-back-a-failed-rank
shown repair ' OK|Result'
holds '.active_targets == 3' pool query tank
eventually value_is_intact

block replace-a-drive

ssh host4 systemctl start daos_server
dmg storage format -l host4 --wait
block exclude-a-rank
holds '.members[0].state == "adminexcluded"' system query --ranks 3
block exclude-a-rank 2
dmg system start --ranks 3 --wait
joined 4

dmg pool extend tank --ranks 3
lose_storage host4
block replace-a-rank
eventually holds '.disabled_targets == 1' pool query tank
dmg pool query --health-only tank | grep -i 'disabled ranks.*3'
block replace-a-rank 2
shown repair ^tank
joined 4
holds '.active_targets == 4' pool query tank

block run-the-system-checker
eventually holds 'all(.members[]; .state == "checkerstarted")' system query
block run-the-system-checker 2
joined 4
value_is_intact
