# The part `guards` of tests/install/ansible: what the playbooks refuse, and how they go on after an interruption.
# shellcheck shell=bash disable=SC2034,SC2154

is_stopped() { on "$1" '! systemctl --quiet is-active daos_server'; }
rank_of() { on control "dmg -j system hosts $1" | jq '.response.hosts[0].ranks[0].rank'; }
nothing_is_held() { same 0 "$(on control 'dmg -j system maintenance list' | jq '.response.reservations | length')"; }

without_an_answer() {
	local playbook before
	step "a colleague's maintenance, with and without a working dmg"
	on control 'SUDO_USER=colleague dmg system maintenance enter host4 --reason firmware'
	on host4 'systemctl disable --now daos_server'
	edit 's/^engines:/telemetry_port: 9191\n&/'
	check_and_run_fail site
	said 'host4: in maintenance \(firmware\)'
	on control 'sed s/admin.key/lost.key/ /etc/daos/daos_control.yml >.daos_control.yml'
	before=$(state)
	for playbook in site clients reboot certificates; do
		play_fails $playbook
		said 'cannot ask the system'
		said '^ +".*lost.key'
	done
	same "$before" "$(state)"
	on control 'rm .daos_control.yml'
	edit '/telemetry_port/d'
	on host4 'systemctl enable --now daos_server'
	on control 'dmg system maintenance exit host4'
}

retired_host() {
	step "a retired host in the inventory"
	on control 'dmg system remove host4'
	play_fails reboot
	said 'host4: retired'
	on host4 'systemctl disable --now daos_server'
	check_and_run_fail site -e daos_format=true
	said 'host4: retired'
	on host4 'mv /var/lib/daos /var/lib/unmounted'
	play_fails site
	said 'host4: retired'
	is_stopped host4
	on control "sed -i 's/host\[1:4\]/host[1:3]/' inventory.yml"
	play site
	on control '! grep host4 /etc/daos/daos_control.yml'
}

reverted_change() {
	step "a change is reverted while the last host is in the run's maintenance"
	edit 's/31416/31516/'
	play site -e daos_restart_servers=true --limit host1,host2
	on control "dmg system maintenance enter host3 --reason 'ansible site'"
	on host3 'systemctl stop daos_server'
	edit 's/31516/31416/'
	play site -e daos_restart_servers=true --check
	said 'host3: end the maintenance'
	play site -e daos_restart_servers=true
	nothing_is_held
	same 3 "$(on control 'dmg -j system query' | grep -c 'fabric_uri.*:31416')"
}

engine_that_cannot_start() {
	step "an engine cannot start in the run's maintenance, and the template is reverted"
	edit 's/^  nr_xs_helpers:/  env_vars: [FI_PROVIDER=none]\n&/'
	play_fails site -e daos_restart_servers=true
	on control 'dmg system maintenance list' | grep 'ansible site'
	edit '/FI_PROVIDER/d'
	play site
	nothing_is_held
}

unfinished_reboots() {
	local before
	step "a refused reboot leaves no progress"
	on control "dmg pool create --scm-size 64MB --ranks $(rank_of host2) single"
	before=$(boots)
	check_and_run_fail reboot --limit host2 -e daos_allow_unavailable=false
	said STOP_POOL_REDUNDANCY
	play_fails site --limit client1
	said 'Clients have the playbook clients'

	step "a run that stops after one host goes on, unless the host has got new software since"
	play_fails reboot -e daos_allow_unavailable=false
	same host1 "$(differing "$before" "$(boots)")"
	play reboot --check
	said 'Already rebooted.*: host1"'
	on host1 'touch /boot/vmlinuz-new'
	before=$(boots)
	play reboot
	same 'host1 host2 host3' "$(differing "$before" "$(boots)")"
	on control 'dmg pool destroy single'
}

lasting_error() {
	step "a check fails for a health error that the run would leave"
	on control 'dmg system stop'
	play_fails site --check
	said '^ +".*SYSTEM_STOPPED'
	step "that error does not keep the clients from their certificates"
	play_fails certificates -e daos_certificate_days=1950
	said 'Remove or mute it'
	lasts client1 /etc/daos/certs/agent.crt
	on control 'dmg system start --wait'
}

another_identity() {
	local playbook before
	step "a template with another name or port"
	on control 'cp server-template.yml good.yml && sed -i "/^name:/d; /^port:/d; 1i name: scratch" server-template.yml'
	before=$(state)
	for playbook in clients 'site --limit control' certificates reboot upgrade; do
		# shellcheck disable=SC2086 # with options
		play_fails $playbook
		said 'name: scratch.*running system has .name: daos_server'
	done
	edit 's/^name: scratch/port: 10002/'
	check_and_run_fail clients
	said 'port: 10002.*running system has .port: 10001'
	same "$before" "$(state)"

	step "hosts with another name get the default back"
	on control 'mv good.yml server-template.yml && sed -i "s/^name:.*/name: scratch/" /etc/daos/daos_control.yml'
	on client1 'sed -i "s/^name:.*/name: scratch/" /etc/daos/daos_agent.yml'
	play site --limit control
	play clients -e daos_restart_agents=true
	on control 'dmg pool list'
	on client1 '! grep scratch /etc/daos/daos_agent.yml'
}

another_ca() {
	local group playbook
	step "the CA of another system, for a new host of each role and for a renewal"
	on control 'daos_server cert create other-ca --key ec:P-256'
	for group in clients servers admins; do
		playbook=site
		[ $group != clients ] || playbook=clients
		on control "printf '%s\n' '[daos_$group]' spare >new.ini"
		check_and_run_fail $playbook -i inventory.yml -i new.ini --limit spare -e daos_ca_dir=/root/other-ca
		said "other-ca is not the running system's CA"
	done
	on spare 'test ! -e /etc/daos'
	check_and_run_fail certificates -e daos_ca_dir=/root/other-ca
	said "other-ca is not the running system's CA"
	on control 'test ! -e other-ca/revoked_certificates && rm -r other-ca'
}

revoked_holder() {
	step "a revoked person in daos_issued, of whom the CA's directory does not know"
	on control "daos_server cert issue $ca --role admin --name eve --days 10 && cp $ca/eve.crt . && dmg system revoke eve.crt"
	check_and_run_fail certificates -e daos_certificate_days=2000 -e '{"daos_issued": {"eve": "/root/eve.crt"}}'
	said 'Take eve out of daos_issued'
	play_fails certificates --check -e '{"daos_issued": {"daosCA": "/missing/daosCA.crt"}}'
	said 'failed.*item=/missing/daosCA.crt'
}

skipped_upgrades() {
	local group
	step "an upgrade of a host without our packages, and of one without root"
	for group in clients servers; do
		on control "printf '%s\n' '[daos_$group]' spare >new.ini"
		check_and_run_fail upgrade -i inventory.yml -i new.ini --limit spare
		said 'spare is not upgraded, because it has none of our packages'
	done
	on control "useradd -m bob && daos_server cert issue $ca --role admin --name bob &&
		cp -r .ansible inventory.yml $ca/{bob.crt,bob.key,daosCA.crt} ~bob &&
		sed 's|/etc/daos/certs|/home/bob|; s|/admin|/bob|' /etc/daos/daos_control.yml >~bob/.daos_control.yml &&
		chown -hR bob ~bob && chmod a+w /check/ansible.log"
	user=bob check_and_run_fail upgrade --limit control
	said "control is not upgraded, because Ansible has no root there.*--limit '!control'"
	on control 'rm ~bob/bob.key'
	play upgrade --limit control,client1
}

# The certificate of dmg is signed again with an end in the past.
expired_certificate() {
	step "an expired certificate"
	on control "cd $ca && openssl x509 -x509toreq -copy_extensions copyall -in admin.crt -key admin.key |
		openssl x509 -req -copy_extensions copyall -CA daosCA.crt -CAkey private/daosCA.key -days -1 -out /etc/daos/certs/admin.crt"
	play_fails site
	said 'Run the playbook certificates'
	play certificates
	on control 'dmg system health'
}

part_guards() {
	local pipelining=true
	step "four hosts"
	install_on control server admin
	on control "cp $examples/server-template.yml . && sed -i 's/host\[1:3\]/host[1:4]/' inventory.yml"
	play site -e daos_format=true
	play clients
	without_an_answer
	retired_host
	reverted_change
	engine_that_cannot_start
	unfinished_reboots
	lasting_error
	another_identity
	another_ca
	revoked_holder
	skipped_upgrades
	expired_certificate
}
