# The system that the fixtures hold: three replicas, each with an engine that has a directory and a file as a device.
# shellcheck shell=bash
# shellcheck source=../e2e/lib.bash
. "$SOURCE_DIR/tests/e2e/lib.bash"

# Stored files name paths and addresses, so both are fixed. A lock keeps two runs apart.
new_stored_hosts() {
	local i
	exec 8</tmp
	flock 8
	H=/tmp/daos-stored-system PORT=10417 N_HOSTS=3 SERVER_PID=
	rm -rf "$H"
	mkdir "$H" "$H/conf"
	AGENT_KEY=rsa:2048 make_certs
	for i in 1 2 3; do
		on $i write_host 1 "'$NET.1:$PORT', '$NET.2:$PORT', '$NET.3:$PORT'"
		on $i config_line "fault_path: /host$i"
		on $i config_line "control_addr: $NET.$i"
		on $i config_set "/disable_hugepages/d; s/fabric_iface_port: .*/fabric_iface_port: $((20417 + 100 * i))/"
		printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 3\n' "$H/$i/device" >>"$H/$i/conf/server.yml"
	done
	cp -rp "$BATS_FILE_TMPDIR/certs" "$H/certs"
	write_control "'$NET.[1-3]'"
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
}

kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }

# put_values POOL CONTAINER: values on both tiers, each with contents of its own.
put_values() {
	local size
	for size in 1 100 4096 70000 200000 350000 500000 1100000; do
		{ yes "$1 $2 $size" || true; } | head -c $size | normal_build kv put "$1" "$2" "key$size"
	done
}

# Everything that was stored, in a form that does not depend on the release.
describe_system() {
	local key
	dmg_json system query | jq -c '.response.members[] | {rank, uuid, addr, fault_domain}'
	dmg_json system get-attr | jq -cS .response.attributes
	dmg_json system get-prop pool_scrub_thresh | jq -c '.response[] | {key, value}'
	dmg_json pool list -n | jq -c '.response.pools[] | select(.label != "new") | {"label": .label, uuid}' | sort
	dmg_json pool get-prop tank reclaim,label | jq -c '.response[] | {name, value}' | sort
	dmg pool get-acl tank
	kv cont list tank | sort
	kv list tank box | sort | while read -r key _; do
		echo "$key $(normal_build kv get tank box "$key" | sha256sum)"
	done
}

# The event history, one event a line.
describe_events() {
	dmg_json system events --count all | jq -r '.response.events[] | [.seq, .time, .kind, .id, .severity, .count, .host,
		.address, .ranks, .pool_uuid, .pool_label, .caller, .role, .result, .message, .error] | @tsv'
}

replicas_agree() {
	dmg_json system replica list | jq -e '[.response.replicas[].checksum] | length == 3 and (unique | length == 1)'
}

start_and_compare() {
	each_host start_server
	await_ranks 3
	wait_until 60 replicas_agree
	# The stored container admits only its owner, who is root.
	[ $EUID = 0 ] || wait_until 60 dmg container set-owner tank box --user "$(id -un)@"
	wait_until 60 kv list tank box
	diff "$BATS_TEST_DIRNAME/$1.txt" <(describe_system)
}

opens_whole() {
	tar -C "$H" --no-same-owner -xzf "$BATS_TEST_DIRNAME/$1.tar.gz"
	start_and_compare "$1"
	dmg pool create --scm-size=64MB --nvme-size=1GiB new
	kv cont create new box
	put_values new box
	each_host stop_server KILL
	start_and_compare "$1"
	wait_until 60 kv list new box
	cmp <(kv get new box key350000) <(yes "new box 350000" | head -c 350000)
}

opens_with_backup() {
	opens_whole "$1"
	dmg system set-attr after_backup:yes
	wait_until 60 replicas_agree # a restore on a replica that lacks a change is a conflict
	each_host stop_server
	"$BIN/daos_server" ms restore -o "$H/1/conf/server.yml" --force -p "$H/backup"
	start_and_compare "$1"
}
