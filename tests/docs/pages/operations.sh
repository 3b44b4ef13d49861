# shellcheck shell=bash
command -v logrotate >/dev/null || skip "needs logrotate"
configure 3
echo daos_daemons:x:902:daos_server,daos_agent >>/etc/group
install -d -m 2775 -o root -g daos_daemons /var/log/daos # as the packages do
start_system 3
joined 3
new_value

eventually replicas_agree 3
# The directory is the default one. Only the wait for the first backup is shortened.
echo 'ms_backup_interval: 1' >>/etc/daos/daos_server.yml
daos_server reexec
has_backup() { compgen -G '/var/lib/daos_server/backups/*.backup'; }
eventually has_backup
eventually dmg system health
block check-regularly
printed '^OK$'
printed '\.backup$'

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

ssh host4 systemctl start daos_server
dmg storage format -l host4 --wait
echo "hostlist: ['host[1-4]']" >/etc/daos/daos_control.yml

block logs

block stop-and-start-engines
joined 4
eventually value_is_intact

before=$(dmg -j system query | jq -c '[.response.members[] | [.rank, .uuid]]')
block erase-a-system
saved=$(grep -om 1 '/[^ ]*-host1-final-[^ ]*' <<<"${output:?}")
ssh host4 'systemctl stop daos_server && mv /mnt/daos0/superblock{.erased,}' # the page names three hosts
dir=/mnt/daos0 block undo-an-erase
[ "$(grep -c 'superblock.erased$' <<<"$output")" = 3 ]
saved=$saved block undo-an-erase 2
ssh host4 systemctl start daos_server
eventually joined 4
eventually replicas_agree 3
[ "$(dmg -j system query | jq -c '[.response.members[] | [.rank, .uuid]]')" = "$before" ]
eventually value_is_intact
dmg pool acknowledge --all
eventually dmg system health

block erase-a-system
printed 'saved the system database'
block erase-a-system 2
joined 4
holds '.pools | length == 0' pool list

block change-the-address-of-a-host
joined 4
holds 'any(.members[]; .addr == "127.0.0.9:10001")' system query
