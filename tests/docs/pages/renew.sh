# shellcheck shell=bash
# hosts: 6
command -v clush >/dev/null || skip "needs clush"
separate_networks
export clients=host1

daos_server cert create --key ec:P-256 /var/lib/daos-ca >/dev/null
rm /var/lib/daos-ca/agent.* # credentials are signed with RSA
cp /usr/local/share/doc/daos/examples/server-template.yml ~
daos_server bundle create /var/lib/daos-ca --key rsa:2048 --servers 'host[1-3]' --template ~/server-template.yml
clush -bS -w 'host[1-3]' daos_server bundle install --start - </var/lib/daos-ca/server.bundle
dmg bundle install /var/lib/daos-ca/admin.bundle
daos_agent bundle install --start /var/lib/daos-ca/client.bundle
dmg storage format --wait
eventually replicas_agree 3
# The embedded engine moves no values. tests/upstream/renew.bats has a pool with data.
dmg pool create --scm-size 64M -P svc_rf:1 tank
agent=$(</run/agent.pid)

borrow replicas update-the-clients
for step in 1 2 3; do
	block renew-the-hardware $step
done
block update-the-clients
[ "$({ dmg -j system health || true; } | jq -c "[.response.problems[].id] | unique")" = '["REPLICA_LIST_OUTDATED"]' ]
block renew-the-hardware 4
block renew-the-hardware 5
printed '^Planned step 3 of 3'
fails printed 'Update mgmt_svc_replicas'

joined 3
eventually replicas_agree 3
eventually dmg system health
[ "$(</run/agent.pid)" = "$agent" ]
daos_kv cont create tank box
daos_kv put -v hello tank box greeting
