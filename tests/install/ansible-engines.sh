# The parts of tests/install/ansible-engines, which sets `old` and `new` to upstream's releases. Sourced by it.
# shellcheck shell=bash disable=SC2154
servers=("${rpm_servers[@]}")
prefix=/opt/daos-control-plane
# Three engines and their clients share this machine's cores and memory.
small=(D_POST_INIT=64 D_POST_INCR=32 D_MRECV_BUF=8 D_MRECV_BUF_COPY=7)
client_vars=("${small[@]}" D_POLL_TIMEOUT=1000)
engine_vars=("${small[@]}" DAOS_TARGET_OVERSUBSCRIBE=1 DAOS_MD_CAP=128 DAOS_SCHED_RELAX_INTVL=20 DAOS_DMA_INIT_PCT=2
	LD_PRELOAD=/check/idle.so)

# ---- the control host ----

# shellcheck disable=SC2034 # for ansible-checks.sh
user=deploy verbosity="--diff --timeout 120" pipelining=true
as_deployer() { as_user bash -ec "$1"; }

dnf_install() { on "$1" "dnf install -y ${*:2}" >>"$hosts_shared/dnf.log"; }

# The page's inventory. host1 is also a client, as in the tutorial.
prepare_control() {
	dnf_install control daos-control-plane-{server,admin}
	on control "daos_switch control-plane && install -d -o deploy $ca && cp \$(find $prefix -name idle.so) /check"
	# shellcheck disable=SC2016
	sed -n '/^```yaml$/,/^```$/ { p; /^```$/q; }' "$top/docs/ansible.md" |
		sed -e '/^```/d; s/, mercury-libfabric//' -e "s/\(daos-[a-z]*\)-2[0-9.]*/\1-$1/" -e 's/^\( *\)client1:/\1host1:\n&/' \
			-e "s/^  vars:/&\n    ansible_become: true\n    ansible_become_password: $rpm_password/" |
		as_deployer 'cat >inventory.yml'
	sed -e '/EDIT/ { s/reserved: 64/reserved: 2/; s/targets: 8/targets: 1/; s/helpers: 2/helpers: 0/ }' \
		-e 's/class: nvme/class: kdev/; s|bdev_list: .*|bdev_list: [/dev/ssd0]|' \
		-e 's/^engines:/allow_thp: true\ndisable_vmd: true\n&/; s/class: ram/&\n    scm_size: 4/' \
		-e "s|^  storage:|  first_core: 0\n  env_vars:$(printf '\\n  - %s' "${engine_vars[@]}")\n&|" \
		"$top/packaging/examples/server-template-md-on-ssd.yml" | as_deployer 'cat >server-template.yml'
}

name_release() { as_deployer "sed -i 's/\(daos-[a-z]*\)-2[0-9.]*/\1-$1/' inventory.yml"; }

# ---- data ----

client() { hosts_on "$1" env "${client_vars[@]}" bash -ec "$2"; }

# create_container OPTION...: the options give the size of the pool.
# With one target on each host, libdaos would assert for a class such as RP_2GX while a host is out.
create_container() {
	on control "dmg pool create tank $* --properties rd_fac:1 --user root@ --group root@"
	client client1 'daos container create tank box --type POSIX --file-oclass RP_2G1'
}

start_writer() {
	on client1 "mkdir -p /mnt/box && systemd-run --quiet --unit dfuse $(printf -- '-E %s ' "${client_vars[@]}") \
		dfuse --foreground --disable-caching --thread-count 2 /mnt/box tank box"
	await dfuse on client1 'mountpoint -q /mnt/box'
	: >"$hosts_shared/rounds"
	on client1 'systemd-run --quiet --remain-after-exit --unit writer /source/tests/install/writer.guest /mnt/box'
	writer_goes_on
}

rounds() { wc -l <"$hosts_shared/rounds"; }
writer_runs() { [ "$(on client1 'systemctl show --property SubState --value writer')" = running ]; }

# await TEXT COMMAND...
await() {
	local deadline=$((SECONDS + 900))
	until "${@:2}"; do
		[ $SECONDS -lt $deadline ] || die "still waiting for $1"
		sleep 1
	done
}
has_rounds() { [ "$(rounds)" -ge "$1" ] || { writer_runs || die "the writer has failed: $(on client1 'journalctl -u writer -u dfuse')"; false; }; }
writer_goes_on() { await 'the writer' has_rounds $(($(rounds) + 10)); }

writer_has_ended() { ! writer_runs; }
stop_writer() {
	writer_goes_on
	touch "$hosts_shared/stop"
	await 'the end of the writer' writer_has_ended
	same success "$(on client1 'systemctl show --property Result --value writer')"
	awk 'NR > 1 && $2 - last > wait { wait = $2 - last } { last = $2 }
		END { print NR " rounds of writes; the longest took " wait " s" }' "$hosts_shared/rounds"
}

# compare_on HOST: with a client that has never seen the container.
compare_on() {
	client "$1" "rm -rf /var/tmp/copy && mkdir -p /var/tmp/copy && cd /var/tmp/copy &&
		daos filesystem copy --src daos://tank/box --dst . && diff -r /check/expected . && du -sb ."
}

pool_map() { on control 'dmg -j pool query tank' | jq -c '.response | [.version, .disabled_targets]'; }
is_healthy() { on control 'dmg system health --refresh' || die "the system is not healthy"; }

# runs RELEASE: each engine is the installed program of that release, and has its corrections.
runs() {
	each_server "rpm --quiet -q daos-$1 daos-server-$1 && test /proc/\$(pgrep -x daos_engine)/exe -ef /usr/bin/daos_engine &&
		diff <(/source/scripts/engine-table corrected $1 | sort) \
			<(sed -n 's/^defect \(.*\): active$/\1/p' /run/daos_server/.daos_engine0.corrections | sort)"
	each_server "systemctl --quiet is-enabled daos_server && test /proc/\$(pgrep -x daos_server)/exe -ef $prefix/bin/daos_server"
	on host1 'systemctl --quiet is-enabled daos_agent && systemctl --quiet is-active daos_agent'
}

# Replaces the function of ansible-checks.sh, which asks dpkg.
state() {
	describe "find /etc/daos -type f -printf '%p %T@\n' | sort; rpm -qa | sort; pgrep -x 'daos_[sea][^_]*' || true" \
		control "${servers[@]}" client1
}

# ---- parts ----

set_up() {
	step "three empty hosts with $old"
	rpm_offer "daos-$old"
	prepare_control "$old"
	play site -e daos_format=true
	play clients
	runs "$old"
	create_container --size 50%
	start_writer
	is_healthy
}

reboot_with_drain() {
	local before
	step "a reboot with a drain"
	before=$(boots)
	play reboot -e daos_drain=true
	same "${servers[*]}" "$(differing "$before" "$(boots)")"
	is_healthy
	writer_goes_on
}

own_versions() { describe 'rpm -q --qf %{VERSION}-%{RELEASE} daos-control-plane-libs' control "${servers[@]}" client1 | cut -d ' ' -f 2 | uniq; }

upgrade_servers() {
	local first before
	step "the control plane goes to a named version and back, while the engines run"
	first=$(own_versions)
	rpm_offer "daos-$old" ours-next
	changes_nothing upgrade -e "daos_version=$first"
	before=$(state)
	play_fails upgrade -e daos_version=0.1
	said 'has release 0.1 '
	play upgrade --check
	said "daos-control-plane-server .*${first%1}2"
	on host2 'cp -p /etc/daos/daos_server.yml . && echo typo: 1 >>/etc/daos/daos_server.yml'
	await 'the warning' is_unfit
	play_fails upgrade --check
	said CONFIG_INVALID
	on host2 'cp -p daos_server.yml /etc/daos'
	same "$before" "$(state)"
	before=$(engines)
	play upgrade -e "daos_version=${first%%+*}"
	same "${first%1}2" "$(own_versions)"
	play upgrade -e "daos_version=$first" -e daos_restart_agents=true
	same "$first" "$(own_versions)"
	same "$before" "$(engines)"
	rpm_offer "daos-$old"
}
is_unfit() { ! on control 'dmg system health --refresh --for-maintenance'; }

refuse_upgrades() {
	local before
	step "runs that must leave the engines alone"
	before=$(state)
	name_release "$new"
	play_fails upgrade -e daos_upgrade_engines=true --check
	said "daos-server-$new"
	play_fails upgrade -e daos_upgrade_engines=true
	rpm_offer "daos-$old" "daos-$new"
	play upgrade
	play upgrade -e daos_upgrade_engines=true --check
	said "daos-server.*$new"
	play_fails upgrade -e daos_upgrade_engines=true --limit '!host2'
	said 'stop together'
	same "$before" "$(state)"
}

take_upgrade_back() {
	step "an upgrade that fails on one host, and is taken back"
	on host3 'mount --bind /usr/bin/daos_engine /usr/bin/daos_engine'
	play_fails upgrade -e daos_upgrade_engines=true
	on host3 'umount /usr/bin/daos_engine'
	on host2 "rpm --quiet -q daos-server-$new"
	on control '! dmg system health' | grep -F 'stopped for an upgrade'
	name_release "$old"
	play upgrade -e daos_upgrade_engines=true
	runs "$old"
	writer_goes_on
}

pass_host_that_is_off() {
	local before
	step "an upgrade without a host that is off, which gets the release later"
	on control 'dmg system maintenance enter host3'
	on host3 'systemctl stop daos_server'
	name_release "$new"
	play upgrade -e daos_upgrade_engines=true --limit '!host3'
	before=$(describe 'pgrep -x daos_engine' host1 host2)
	on host3 'systemctl start daos_server'
	play_fails upgrade -e daos_upgrade_engines=true
	said 'maintenance exit'
	on control 'dmg system maintenance exit host3'
	same "$before" "$(describe 'pgrep -x daos_engine' host1 host2)"
	runs "$new"
	is_healthy
}

upgrade_engines() {
	local map
	step "the upgrade of the control plane and to $new, while another client is down"
	map=$(pool_map)
	rpm_offer "daos-$old" "daos-$new" ours-next
	name_release "$new"
	as_deployer "sed -i 's/^\( *\)client1:/\1host4:\n&/' inventory.yml"
	hosts_cut host4
	play_fails upgrade -e daos_upgrade_engines=true
	said 'Not done: host4'
	as_deployer 'sed -i /host4:/d inventory.yml'
	runs "$new"
	[[ $(own_versions) = *-2 && $(own_versions | wc -l) = 1 ]] || die "the hosts have $(own_versions)"
	is_healthy
	same "$map" "$(pool_map)"
	changes_nothing upgrade -e daos_upgrade_engines=true
}

part_engines() {
	set_up
	reboot_with_drain
	upgrade_engines
	step "every byte, also without a host"
	stop_writer
	compare_on host1
	on control 'dmg system maintenance enter host2 --degrade'
	compare_on host1
}

part_mishaps() {
	set_up
	upgrade_servers
	refuse_upgrades
	take_upgrade_back
	pass_host_that_is_off
	stop_writer
	compare_on host1
}

# Upstream's server, agent and dmg, with files that are written by hand.
set_up_upstream() {
	local host
	step "a system of upstream's server $new"
	rpm_offer "daos-$new"
	prepare_control "$new"
	dnf_install control daos-admin
	as_deployer "daos_server cert create $ca && cd $ca && mkdir certs && mv *.* clients certs"
	as_deployer "sed -i -e '/^engine_path/d; s/targets: 1/targets: 2/' -e '1i mgmt_svc_replicas: [host1, host2, host3]' server-template.yml"
	on control "install -D -t /etc/daos/certs -m 0444 $ca/certs/{daosCA,admin}.crt && install -m 0400 $ca/certs/admin.key /etc/daos/certs &&
		echo 'hostlist: [host1, host2, host3]' >/etc/daos/daos_control.yml && daos_switch upstream admin"
	for host in "${servers[@]}"; do
		dnf_install "$host" daos-server
		on control "tar -C $ca/certs -c daosCA.crt server.{crt,key} clients/agent.crt" | on "$host" 'tar -C /etc/daos/certs -x'
		as_deployer 'cat server-template.yml' | on "$host" 'cat >/etc/daos/daos_server.yml && install -d -o daos_server /var/lib/daos &&
			chown -R daos_server /etc/daos/certs/{server.key,clients} && systemctl enable --now daos_server'
	done
	for host in host1 client1; do
		dnf_install "$host" daos-client
		on control "tar -C $ca/certs -c daosCA.crt agent.{crt,key}" | on "$host" "mkdir -p /etc/daos/certs && tar -C /etc/daos/certs -x &&
			echo 'access_points: [host1, host2, host3]' >/etc/daos/daos_agent.yml &&
			chown daos_agent /etc/daos/certs/agent.key && systemctl enable --now daos_agent"
	done
	await "upstream's servers" on control 'dmg storage scan'
	on control 'dmg storage format'
	await 'the ranks' all_have_joined
	each_server "test /proc/\$(pgrep -x daos_server)/exe -ef /usr/bin/daos_server"
	create_container --scm-size 1GiB --nvme-size 3GiB
	start_writer
	stop_writer
	on client1 'fusermount3 -u /mnt/box'
}
all_have_joined() { on control 'dmg -j system query' | jq -e '[.response.members[]?.state] == ["joined", "joined", "joined"]' >/dev/null; }

part_adoption() {
	local before
	set_up_upstream

	step "the playbook leaves upstream's servers alone"
	before=$(processes)
	play_fails site
	said migration.md
	same "$before" "$(processes)"

	step "the takeover of docs/migration.md"
	each_server "dnf install -y daos-control-plane-server >>/check/dnf.log && $prefix/bin/daos_server config check --with-hardware"
	on control 'dmg system stop'
	each_server 'systemctl stop daos_server && daos_switch control-plane server'
	each_server 'systemctl start daos_server'
	await 'the ranks' all_have_joined

	step "the adoption"
	before=$(engines)
	play site --check
	play site
	play clients -e daos_restart_agents=true
	same "$before" "$(engines)"
	runs "$new"
	on client1 "test /proc/\$(pgrep -x daos_agent)/exe -ef $prefix/bin/daos_agent"
	changes_nothing site
	changes_nothing upgrade -e daos_upgrade_engines=true
	compare_on host1
}
