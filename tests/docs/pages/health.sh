# shellcheck shell=bash
new_system 3
eventually dmg system health
block check-the-system
printed '^OK$'
block before-you-stop-hosts
printed '^Yes'
shown health .
dmg pool create --scm-size 32M tank
eventually dmg system health
block see-the-whole-system
printed '^Ranks: *3 joined$'
shown health '^(Health|Ranks|Pools):'
block see-the-system-by-host
printed '^Host  *Ranks  *State'
block after-a-pool-has-lost-ranks
printed 'no failure to acknowledge'
dmg system stop --ranks 2
eventually holds 'any(.members[]; .state == "stopped")' system query
fails block check-the-system
shown health 'RANK_NOT_JOINED|dmg system start'
block mute-a-problem
printed '^No longer muted: RANK_NOT_JOINED'
printed '^Muted until .*: RANK_NOT_JOINED .*waiting for a fan$'
