# shellcheck shell=bash
new_system 3
dmg pool create --scm-size 64MB tank
block create-and-inspect-a-pool 2
printed '^tank .*Ready'
shown pools '^Pool (health|space) info|^- Rebuild'

block put-a-pool-on-some-of-the-ranks
printed 'Pool would be created'
shown pools '^Rank Host|^[01] +127|^Nothing was changed'

pool=tank block upgrade-a-pool
printed 'has the newest layout'
pool=tank block upgrade-a-pool 2
printed 'Pool-upgrade command succeeded'

block access-control
[ "$(dmg pool get-acl tank | grep '^A' | sort)" = "$(sort tank.acl)" ]

kv cont create tank box
kv put -v hello tank box greeting
block change-the-ranks-of-a-pool
shown pools '^tank 2'
holds '.active_targets == 3' pool query tank
value_is_intact
