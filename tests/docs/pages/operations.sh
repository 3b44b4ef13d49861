# shellcheck shell=bash
command -v logrotate >/dev/null || skip "needs logrotate"
configure 1
echo "hostlist: ['host[1-3]']" >/etc/daos/daos_control.yml
echo daos_daemons:x:902:daos_server,daos_agent >>/etc/group
install -d -m 2775 -o root -g daos_daemons /var/log/daos # as the packages do
block start-and-format
block start-and-format 2
joined 3
new_value

replicas_agree 1
block grow-from-one-replica-to-three
block grow-from-one-replica-to-three 2
sed -i "1c$(head -n 1 /etc/daos/daos_server.yml)" "$HOSTS/host4/etc/daos/daos_server.yml"
eventually replicas_agree 3
eventually joined 3
systemctl stop daos_server
dmg system set-attr without:host1
systemctl start daos_server
eventually replicas_agree 3
eventually joined 3
eventually value_is_intact

block after-the-installation
grep -x 'ms_backup_dir: /var/backups/daos' /run/daos_server/.daos_server.active.yml
dmg telemetry metrics query -l host1 -m daos_server_info
eventually dmg system health
block check-regularly
printed '^OK$'

# Each program must write to the file of the configured name again after each rotation.
mkdir /etc/logrotate.d
prefix=/usr/local block rotate-the-logs
chown daos_agent /etc/daos/certs/agent.key
printf '%s\n' 'access_points: [host1]' 'log_file: /var/log/daos/daos_agent.log' >/etc/daos/daos_agent.yml
systemctl start daos_agent
logs_are_written() {
	dmg server set-logmasks -m DEBUG
	systemctl reload daos_server # each logs a line
	kill -USR2 "$(cat /run/agent.pid)"
	for log in /var/log/daos/daos_{server,agent,engine.0}.log; do
		[ -s "$log" ] && [ "$(head -c 1 "$log" | tr -d '\0')" ] || return 1
	done
}
for _ in 1 2; do
	eventually logs_are_written
	logrotate --force --state /root/logrotate.state /etc/logrotate.d
done
eventually logs_are_written
ls /var/log/daos/daos_{server,engine.0,agent}.log.{1,2}.gz
systemctl stop daos_agent

block replace-a-drive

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
