# shellcheck shell=bash
new_system 3
eventually dmg system health
block see-the-whole-system
printed '^Ranks: *3 joined$'
block check-the-system
printed '^OK$'
block before-you-stop-hosts
printed '^Yes'
dmg pool create --scm-size 32M tank
block after-a-pool-has-lost-ranks
printed 'no failure to acknowledge'
dmg system stop --ranks 2
block mute-a-problem
printed '^No longer muted: RANK_NOT_JOINED'
