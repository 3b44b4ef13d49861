# shellcheck shell=bash
configure 3
block start-and-format
block start-and-format 2
joined 3
eventually replicas_agree 3
new_value

block add-a-host
joined 4
echo "hostlist: ['host[1-4]']" >/etc/daos/daos_control.yml

block logs

block stop-and-start-engines
joined 4
block exclude-a-rank
joined 4

dmg pool extend tank --ranks 3
lose_storage host4
block replace-a-rank
joined 4
holds '.active_targets == 4' pool query tank

block run-the-system-checker
eventually holds 'all(.members[]; .state == "checkerstarted")' system query
block run-the-system-checker 2
joined 4
value_is_intact

block erase-a-system
joined 4
holds '.pools | length == 0' pool list

block change-the-address-of-a-host
joined 4
holds 'any(.members[]; .addr == "127.0.0.9:10001")' system query
