# The parts `site` and `scale` of tests/install/ansible: ordinary users with sudo and Ansible's defaults, and ten servers.
# shellcheck shell=bash disable=SC2034,SC2154

in_home() { as_user bash -ec "$1"; }

add_user() {
	local host
	for host in "${!hosts_address[@]}"; do
		on "$host" "useradd -m -s /bin/bash -G sudo $1 && echo $1:secret | chpasswd &&
			install -d -o $1 -m 0700 ~$1/.ssh && install -o $1 -m 0600 /root/.ssh/* ~$1/.ssh"
		[[ $host != control* ]] || on "$host" "cp -r /root/.ansible ~$1 && chown -hR $1 ~$1/.ansible"
	done
	install -m 0666 /dev/null "$hosts_shared/ansible.log.new"
	mv -n "$hosts_shared"/ansible.log{.new,}
}

# Only Ansible knows these names. The third server is of another type.
describe_site() {
	in_home "sed 's/^  nr_xs_helpers:/  fabric_iface: eth0\n&/' $examples/server-template.yml >old.yml
		sed 's|/scm0|/fast0|; s/eth0/ib0/' old.yml >new.yml
		cat >inventory.yml" <<-END
		all:
		  vars:
		    ansible_become: true
		    ansible_become_password: secret
		    daos_replicas: [store1, store2, store3]
		    daos_server_packages: [daos-control-plane-engine]
		    daos_client_packages: [daos-control-plane-engine]
		  children:
		    daos_servers:
		      children:
		        old:
		          vars: {daos_template: old.yml}
		          hosts:
		            store1: {ansible_host: host1}
		            store2: {ansible_host: ${hosts_address[host2]}}
		        new:
		          vars: {daos_template: new.yml}
		          hosts:
		            store3: {ansible_host: host3}
		    daos_clients:
		      hosts:
		        client2:
		        client1:
		    daos_admins:
		      hosts:
		        control: {ansible_connection: local}
	END
}

first_run_with_sudo() {
	step "an ordinary user sets up aliases with two templates"
	install_on control server admin
	add_user ops
	describe_site
	play_fails site --check -e daos_ca_dir=/root
	said 'sudo install -d'
	play_fails site
	said 'ib0'
	each_server '! systemctl --quiet is-active daos_server'
	play_fails site --check
	said 'ib0'
	in_home 'sed -i s/ib0/eth0/ new.yml'
	play site -e daos_format=true
	said 'run the playbook clients'
	same ops "$(on control "stat -c %U $ca")"
	on host1 'test -e /var/lib/daos/scm0/superblock && test ! -e /var/lib/daos/fast0'
	on host3 'test -e /var/lib/daos/fast0/superblock && test ! -e /var/lib/daos/scm0'
	on host3 "grep ${hosts_address[host2]} /etc/daos/daos_server.yml && ! grep 'store[0-9]' /etc/daos/daos_server.yml"
	is_quiet
}

is_quiet() {
	verbosity='' changes_nothing site
	echo "$(wc -l <"$hosts_shared/last") lines"
	[ "$(wc -l <"$hosts_shared/last")" -le 40 ] || die "a run without a change prints more than 40 lines"
}

dead_client() {
	step "a dead client, and a new one without the CA's key"
	hosts_cut client2
	in_home "mv $ca/private $ca/.private"
	play_fails clients
	said 'Not done: client2\.'
	check_and_run_fail certificates -e daos_certificate_days=2000
	said 'needs the key of the CA'
	in_home "mv $ca/.private $ca/private"
	store_value
	play site
}

# A host loses its network while the module that has the key is at work.
key_and_cut_network() {
	step "a renewal that loses a host while it installs the key, and has a dead client"
	on control 'dmg pool destroy --recursive --force tank' # which would exclude the host
	pause_at host2 unused.service ''
	on host2 'install /dev/stdin /usr/local/bin/systemctl' <<-'END'
		#!/bin/sh
		grep -q host_info /proc/$PPID/cmdline || /check/pause
		exec /usr/bin/systemctl "$@"
	END
	play_fails certificates -e daos_certificate_days=2000 &
	while_paused cut_and_search host2
	said 'store2.*UNREACHABLE'
	hosts_reconnect host2
	on host2 'rm /usr/local/bin/systemctl'
	play_fails certificates -e daos_certificate_days=2000
	said 'Not done: client2\.'
	each_server "openssl x509 -noout -checkend $((1900 * 86400)) -in /etc/daos/certs/server.crt"
	lasts client1 /etc/daos/certs/agent.crt
	hosts_reconnect client2
	play clients --limit client2

	step "a client's certificates while the first replica is down"
	hosts_cut host1
	hosts_on control timeout 300 sh -c "until dmg system leader-query | grep 'Current Leader: 192.0.2.[23]'; do :; done"
	play certificates --limit client2 -e daos_certificate_days=0
	lasts client2 /etc/daos/certs/agent.crt
	hosts_reconnect host1
}

cut_and_search() {
	hosts_cut "$1"
	key_pieces '*.key' >"$hosts_shared/pieces"
	same '' "$(on "$1" 'grep -rlsFf /check/pieces /home /root /tmp /var/tmp /dev/shm /run/user --exclude-dir=.ssh' || true)"
}

second_administrator() {
	local before
	step "a second administrator, without the CA"
	install_on control2 server admin
	in_home 'tar -c inventory.yml old.yml new.yml' | controller=control2 in_home 'tar -x'
	in_home "daos_server cert issue $ca --role admin --name alice"
	local controller=control2
	check_and_run_fail site
	said 'Several administrators'
	on control "tar -C $ca -c alice.{crt,key} daosCA.crt" | in_home 'tar -x'
	on control 'cat /etc/daos/daos_control.yml' |
		in_home "sed 's|/etc/daos/certs|/home/ops|; s|/admin|/alice|' >.daos_control.yml"
	in_home 'sed -i s/31416/31516/ new.yml'
	before=$(engines)
	play site -e daos_restart_servers=true -e daos_allow_unavailable=true
	same host3 "$(differing "$before" "$(engines)")"
	on control 'dmg system events --kind admin --count all' | grep 'maintenance.*by alice'
	on control2 'test ! -e /etc/daos/certs/admin.key && deluser ops sudo'
	in_home "sed -i 's/ansible_connection: local/&, ansible_become: false/' inventory.yml"
	is_quiet
	in_home 'rm alice.key'
}

part_site() {
	local user=ops
	first_run_with_sudo
	dead_client
	second_administrator
	key_and_cut_network
}

# Prints the seconds of each run. They are figures, and decide nothing.
part_scale() {
	local pipelining=false
	install_on control server admin
	on control "cp $examples/server-template.yml ."
	step "three servers"
	play site -e daos_format=true
	is_quiet
	step "ten servers"
	on control "sed -i 's/host\[1:3\]/host[1:10]/' inventory.yml"
	play site -e daos_format=true
	servers=(host{1..10})
	is_quiet
}
