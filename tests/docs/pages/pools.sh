# shellcheck shell=bash
new_system 3
block create-and-inspect-a-pool
printed '^tank .*Ready'

block access-control
[ "$(dmg pool get-acl tank | grep '^A' | sort)" = "$(sort tank.acl)" ]

kv cont create tank box
kv put -v hello tank box greeting
block change-the-ranks-of-a-pool
holds '.active_targets == 3' pool query tank
value_is_intact

dmg pool exclude tank --ranks 2
lose_storage host3
ssh host3 systemctl start daos_server
dmg storage format --replace -l host3 --wait
fails dmg pool reintegrate tank --ranks 2
block reintegrate-a-rank-that-lost-its-storage
printed 'Values lost: on ranks 2, in containers box'
