# shellcheck shell=bash
# Functions for the scenarios in pages/. A scenario runs as root on host1 and fails at its first failed command.
set -Eeuo pipefail
BLOCKS=/usr/local/blocks
declare -A ran=()
output=

report_failure() {
	local frame=0
	[ "$BASH_SUBSHELL" = 0 ] || return 0
	tail -n 12 "$HOSTS"/host?/var/log/service.log || true
	echo "failed: $1"
	while caller $((frame++)); do :; done
}
trap 'report_failure "$BASH_COMMAND" >&2' ERR

# block ANCHOR [N [HOST]]: runs sh block N below that heading. Every command must succeed. Sets $output.
block() {
	local name=$1.${2:-1} status=0
	echo "--- $name (at $SECONDS s)"
	output=$(timeout 120 ssh "${3:-host1}" "BASH_XTRACEFD=9 bash -euxo pipefail $BLOCKS/$name" 9>&2 2>&1) || status=$?
	echo "$output"
	ran[$name]=1
	return $status
}

# borrow PAGE ANCHOR: adds the blocks below that heading of another page to those of this scenario.
borrow() { python3 "$SOURCE_DIR/tests/docs/blocks.py" "$SOURCE_DIR/docs/$1.md" "$BLOCKS" "$2"; }

all_blocks_ran() {
	local path
	for path in "$BLOCKS"/*; do
		[ -n "${ran[${path##*/}]:-}" ] || { echo "block ${path##*/} is neither run nor marked"; return 1; }
	done
}

# printed REGEX: the last block printed such a line.
printed() { grep -qE -- "$1" <<<"$output"; }

# shown PAGE REGEX: the last block printed such lines, and the page shows each as a line of its own.
shown() {
	local trim='s/^ *//; s/ *$//'
	printed "$2" || return
	! grep -E -- "$2" <<<"$output" | sed "$trim" | grep -vxFf <(sed "$trim" "$SOURCE_DIR/docs/$1.md")
}

skip() {
	echo "$1"
	exit 77
}

fails() { ! "$@"; }

# eventually COMMAND...: repeats the command until it succeeds.
eventually() {
	local deadline=$((SECONDS + 60))
	until "$@"; do
		[ $SECONDS -lt $deadline ] || return 1
		sleep 0.2
	done
}

# holds FILTER DMG_ARGUMENTS...: the jq filter is true for dmg's response.
holds() { dmg -j "${@:2}" | jq -e ".response | $1" >/dev/null; }

joined() { holds "[.members[].state] == [range($1) | \"joined\"]" system query; }

# replicas_agree N: there are N voters, with the same database.
replicas_agree() {
	holds ".replicas | length == $1 and all(.role == \"leader\" or .role == \"voter\")
		and (map([.generation, .checksum]) | unique | length == 1)" system replica list
}

kv() { daos_kv -o /etc/daos/daos_kv.yml "$@"; }

# Gives each host a network stack of its own, with the address 192.0.2.N on eth0. A bridge on host1 connects them.
separate_networks() {
	local i pid
	ip link add br0 type bridge || skip "needs bridges"
	ip link set br0 up
	for i in "$HOSTS"/host?; do
		i=${i: -1}
		sed -i "s/^127.0.0.\(.\) host/192.0.2.\1 host/" "$HOSTS/host$i/etc/hosts"
		pid=$$
		if [ "$i" != 1 ]; then
			read -r pid < <(unshare --net sh -c 'echo $$; exec sleep infinity >&- 2>&-')
			echo "$pid" >"$HOSTS/host$i/run/network.pid"
		fi
		ip link add "port$i" type veth peer name eth0 netns "$pid"
		ip link set "port$i" master br0 up
		# shellcheck disable=SC2029 # the number is this side's
		ssh "host$i" "ip link set lo up && ip address add 192.0.2.$i/24 dev eth0 && ip link set eth0 up"
		[ "$i" = 1 ] || ssh "host$i" mount -t sysfs -o ro sysfs /sys
	done
}

# configure N: all hosts install the three bundles. The first N are the replicas and the host list.
configure() {
	local replicas i root
	replicas=$(seq -s, -f host%g "$1")
	daos_server cert create --key ec:P-256 /var/lib/daos-ca >/dev/null
	rm /var/lib/daos-ca/agent.* # credentials are signed with RSA
	daos_server bundle create /var/lib/daos-ca --key rsa:2048 --servers 'host[1-4]' --replicas "$replicas" --template /dev/stdin >/dev/null <<-END
		control_log_file: /var/log/daos/daos_server.log
		provider: ofi+tcp
		disable_hugepages: true
		engines:
		- targets: 1
		  nr_xs_helpers: 0
		  fabric_iface_port: 31016
		  log_file: /var/log/daos/daos_engine.0.log
		  storage:
		  - class: dir
		    scm_mount: /mnt/daos0
	END
	for i in 1 2 3 4; do
		root=$HOSTS/host$i
		ssh "host$i" daos_server bundle install - </var/lib/daos-ca/server.bundle >/dev/null
		ssh "host$i" dmg bundle install - </var/lib/daos-ca/admin.bundle >/dev/null
		ssh "host$i" daos_agent bundle install - </var/lib/daos-ca/client.bundle >/dev/null
		sed -i "s/'host\[1-4\]'/'host[1-$1]'/" "$root/etc/daos/daos_control.yml"
		sed "s/'host1'/$replicas/" /usr/local/share/doc/daos/examples/daos_kv.yml >"$root/etc/daos/daos_kv.yml"
		# The hosts share one network stack.
		sed -i -e "1i control_addr: 127.0.0.$i" -e "s/31016/31${i}16/" "$root/etc/daos/daos_server.yml"
	done
}

# start_system N: starts and formats the first N configured hosts. host1 gets rank 0, host2 rank 1, and so on.
start_system() {
	local i
	for i in $(seq "$1"); do
		ssh "host$i" systemctl start daos_server
	done
	for i in $(seq "$1"); do
		dmg storage format -l "host$i" --wait >/dev/null
	done
	eventually replicas_agree "$1"
}

new_system() {
	configure "$1"
	start_system "$1"
}

# Creates pool tank with container box and one value, which value_is_intact reads.
new_value() {
	dmg pool create --scm-size 64MB tank >/dev/null
	kv cont create tank box
	kv put -v hello tank box greeting
}

value_is_intact() { [ "$(kv get tank box greeting)" = hello ]; }

# safely HOST COMMAND...: runs the command while the host is in maintenance.
safely() {
	eventually dmg system maintenance enter "$1" --allow-unavailable
	"${@:2}"
	dmg system maintenance exit "$1"
}

# lose_storage HOST: stops the server and empties its storage.
lose_storage() { ssh "$1" 'systemctl stop daos_server && find /mnt/daos0 -mindepth 1 -delete'; }
