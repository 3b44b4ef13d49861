# shellcheck shell=bash
configure 1
start_system 1
dmg pool create --scm-size 64MB tank
cp /etc/daos/certs/{daosCA.crt,agent.crt} .
mv /etc/daos/certs/agent.key .
prefix=/usr/local block start-the-agent
shown agent 'no problems found'
shown agent 'DAOS Control Server version'
block use-a-pool 2
printed ' notes$'

# A second system on host2, with another name and another CA.
daos_server cert create --key ec:P-256 /var/lib/lab-ca >/dev/null
rm /var/lib/lab-ca/agent.*
sed '/^name:/d' "$HOSTS/host2/etc/daos/daos_server.yml" |
	daos_server bundle create /var/lib/lab-ca --key rsa:2048 --name lab --servers host2 --replicas host2 --template /dev/stdin
ssh host2 daos_server bundle install --force --replace-ca --start - </var/lib/lab-ca/server.bundle
ssh host2 dmg bundle install --force --replace-ca - </var/lib/lab-ca/admin.bundle
ssh host2 'dmg storage format --wait && dmg pool create --scm-size 64MB scratch'
cp /var/lib/lab-ca/client.bundle lab-client.bundle
mkdir -p /etc/systemd/system
block run-several-agents-on-one-host
unit_value() { sed -n "s/^$1=//p" /etc/systemd/system/daos_agent_lab.service; }
install -d -o daos_agent "/run/$(unit_value RuntimeDirectory)"
setpriv --reuid daos_agent --regid daos_agent --init-groups sh -c "exec $(unit_value ExecStart)" &>/var/log/lab.log &
lab_agent=$!
eventually grep -s 'listening on' /var/log/lab.log
block run-several-agents-on-one-host 3
printed ' results$'
fails daos_kv cont create scratch other
fails daos_kv -a /run/daos_agent_lab cont create tank other
kill "$lab_agent"
wait "$lab_agent"
daos_kv cont create tank other
