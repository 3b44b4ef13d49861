# shellcheck shell=bash
command -v clush >/dev/null || skip "needs clush"
new_system 3
new_value
for host in host1 host2 host3; do
	sed -i 's/^\( *\)log_file:.*/&\n\1env_vars: [SITE_SETTING=1]/' "$HOSTS/$host/etc/daos/daos_server.yml"
done
output=$(dmg system rolling-restart --dry-run)
printed 'will not apply the edit of /etc/daos/daos_server.yml on .*1-3'
block change-a-running-system
printed '1 of 1 engines are running'
# shellcheck disable=SC2034 # printed reads it
output=$(fails dmg system health)
printed 'ENGINE_SETTINGS_OUTDATED \(ranks 0-2'
borrow maintenance rolling-restart
block rolling-restart
printed '^\[1/3\]'
shown maintenance 'has finished'
[ "$(for pid in $(pidof daos_engine); do grep -zx SITE_SETTING=1 "/proc/$pid/environ"; done | tr -cd '\0' | wc -c)" = 3 ]
eventually dmg system health
eventually value_is_intact

block check-a-configuration
shown configure 'no problems found'
sed -i '5s/^/\t/' /etc/daos/daos_server.yml
fails block check-a-configuration
shown configure '^/etc/daos/daos_server.yml:5:1: error: not YAML: a tab'
shown configure '^ERROR'

block configure
printed '^#system_ram_reserved: 64$'
printed '^#runtime_dir: /var/run/daos_agent$'
