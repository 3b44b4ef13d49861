# shellcheck shell=bash
new_system 3
# The cluster of install.md: a pool of the embedded engine on all three hosts.
new_value
fails block reboot-a-host
printed 'allow-unavailable'
dmg system maintenance enter host3 --allow-unavailable --reason 'new kernel'
[[ $(dmg system health) == WARN* ]]
ssh host3 systemctl restart daos_server
block reboot-a-host 2
shown maintenance '^Starting|^host3'
dmg system health
value_is_intact
dmg system rolling-restart --ranks 2 # the host that maintenance enter has refused
eventually value_is_intact
dmg pool destroy --recursive tank

ssh host4 systemctl start daos_server
dmg storage format -l host4 --wait
# The embedded engine keeps one copy, so the pool must not be on a host that stops.
dmg pool create --scm-size 32M --ranks 0 -P svc_rf:0 tank
dmg system replica transfer host3
kv cont create tank box
kv put -v hello tank box greeting

block reboot-a-host
shown maintenance '^Stopping|^host3'
dmg system maintenance list | grep 'new kernel'
ssh host3 systemctl restart daos_server
block reboot-a-host 2
dmg system health
# No pool of the embedded engine can be degraded. tests/upstream/treatments.bats has pools that can.
block keep-the-pools-open
dmg system maintenance list | grep -E '^(host4|127.0.0.4).*degraded'
dmg system maintenance exit host4
block long-repairs
shown maintenance ^host4
output=$(dmg system maintenance exit host4)
printed '^Reintegrating ranks 3'
printed '^host4: back in service'
# shellcheck disable=SC2034 # printed reads it
output=$(dmg system rolling-restart --dry-run)
printed '1/4. Would restart ranks 0'
block rolling-restart
shown maintenance '^The rolling restart has finished'
dmg system stop
block power-the-system-off-and-on
shown maintenance ' OK|^Rank'
dmg system health
block move-the-leadership
printed '^Leader: 127.0.0.2'
block retire-a-host
shown maintenance ^host4
dmg system health
joined 3
value_is_intact
