#!/usr/bin/env bats
# The blocks of docs/renew.md under a running job. tests/docs/pages/renew.sh runs them with real bundles.
# shellcheck disable=SC2317 # the blocks call the stand-ins
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

# ---- stand-ins: a bundle is only its list, because each host of these tests has its own paths ----

BUNDLES=/var/lib/daos-ca

# set_list FILE KEY: from the bundle on standard input.
set_list() { sed -i "s/^$2:.*/$2: [$(cat)]/" "$1"; }
list_of() { seq -f "'host%g'" -s , "${1:5:1}" "${1:7:1}"; }

daos_server() {
	case $* in
	"bundle create $BUNDLES --force --servers "*" --replicas "*) list_of "$8" >$BUNDLES/server.bundle ;;
	"bundle create $HOME/bundles --config-only --force --servers "*" --replicas "*)
		mkdir -p "$3"
		list_of "$7" >"$3/admin.bundle"
		list_of "$9" | tee "$3/client.bundle" >"$3/server.bundle"
		;;
	'bundle install --force -') set_list "$H/$HOST/conf/server.yml" mgmt_svc_replicas ;;
	'bundle install --start -') daos_server bundle install --force - && start_host ours "$HOST" ;;
	*) return 1 ;;
	esac
}

daos_agent() { [ "$*" = 'bundle install --force -' ] && set_list "$H/conf/agent.yml" access_points; }

dmg() {
	if [ "$*" = "bundle install --force $HOME/bundles/admin.bundle" ]; then
		set_list "$H/conf/control.yml" hostlist <"$4"
	elif [[ $* == 'system remove '* && -n ${DYING:-} ]]; then
		dies_in_drain "$@"
	else
		as_default "$DMG" -o "$H/conf/control.yml" "$@"
	fi
}

systemctl() {
	case $* in
	'restart daos_server') on "$HOST" stop_server 2>/dev/null && start_host ours "$HOST" ;;
	'disable --now daos_server') on "$HOST" stop_server 2>/dev/null ;;
	'reload daos_agent') kill -HUP "$AGENT_PID" ;;
	*) return 1 ;;
	esac
}

# clush -bS -w HOSTS COMMAND...
clush() {
	local HOST input=
	[[ $* != *' -'[\ ]* && $* != *' -' ]] || input=$(cat)
	[ "$3" != client ] || { eval "${*:4}" <<<"$input" && return; }
	for HOST in $(seq "${3:5:1}" "${3:7:1}"); do
		eval "${*:4}" <<<"$input" || return
	done
}

# ---- the site ----

# Only once: a second mount would cover this file, and bats could not remove it.
setup_file() {
	{ cat /etc/hosts && seq 6 | sed "s/.*/$NET.& host&/"; } >"$BATS_FILE_TMPDIR/hosts"
	mount --bind "$BATS_FILE_TMPDIR/hosts" /etc/hosts
}

# old_site SVC_RF: hosts 1 to 3 have a pool with files. Hosts 4 to 6 are blank and off.
old_site() {
	local box i
	mount -t tmpfs none /var/lib
	mkdir $BUNDLES

	new_site 6 upstream
	each_host config_line 'crt_timeout: 15'
	write_control "$(list_of 'host[1-3]')"
	sed -i 's/^port:.*/port: 10001/' "$H"/conf/{control,agent}.yml
	for i in 1 2 3; do start_host ours $i; done
	wait_until 240 all_joined 3
	export NO_FORMAT=1
	AGENT=$BUILD_DIR/bin/daos_agent start_agent
	META_SIZE=512M create_pool -P "rd_fac:1,reclaim:time,svc_rf:$1" tank

	BOXES=()
	fill_job_boxes
	wait_until 60 dmg system health
}

unmount_boxes() {
	local box
	kill -KILL "${DFUSE_PIDS[@]}"
	for box in "${BOXES[@]}"; do umount --lazy "$H/$box"; done
	DFUSE_PIDS=()
}

# follow STEP...
follow() {
	# shellcheck disable=SC2034 # the page's variable
	local step clients=client status=0 HOME=$BATS_TEST_TMPDIR
	local blocks=('' renew\ renew-the-hardware.{1,2,3} 'replicas update-the-clients.1' renew\ renew-the-hardware.{4,5})
	for step; do
		echo "step $step" | note
		block "${blocks[step]% *}" "${blocks[step]#* }" >"$H/step.out" 2>&1 </dev/null || status=$?
		note <"$H/step.out"
		[ $status = 0 ] || return $status
	done
}

is_draining() { grep -qs 'is draining' "$H"/*/log/engine0.log*; }

# dies_in_drain DMG_ARGUMENT...: the host $DYING loses its power and its storage while the command runs.
dies_in_drain() {
	local job host=$DYING
	DYING=
	dmg "$@" 3>&- &
	job=$!
	wait_until 120 is_draining && lose_storage "$host" && wait $job
}

is_rebuilt_without() { [ "$(pool_field ".rebuild.state == \"done\" and any(.disabled_ranks[]; . == $1)" 2>/dev/null)" = true ]; }
has_round() { [ "$(<"$H/round")" -ge "$1" ] 2>/dev/null; }

# survives_loss_of HOST: the job still runs, and new clients need the agent's new list.
survives_loss_of() {
	wait_until 400 has_round $(($(<"$H/round") + 2))
	end_job
	[ "$(dmg_json system query | jq -c '[.response.members[].addr] | sort')" = "[\"$(address 4)\",\"$(address 5)\",\"$(address 6)\"]" ]

	unmount_boxes
	cut_power 1 2 3
	moves $(($(pool_field .disabled_targets) + 2)) cut_power "$1"
	verify_job_boxes
}

@test "three new hosts replace three replicas under fio, and then survive the loss of one" {
	old_site 1
	start_job
	follow 1 2 3 4 5 6
	grep -q 'Planned step 3 of 3' "$H/step.out"
	grep -q 'too few fault domains would remain for the default class' "$H/step.out"
	wait_until 120 reports_only POOL_TOO_FEW_DOMAINS
	survives_loss_of 4
}

@test "a new host dies in the drain and is replaced, and the three then survive the loss of another" {
	local rank is_done=yes
	old_site 2
	start_job
	follow 1 2 3 4 5
	rank=$(rank_of 4)
	DYING=4
	follow 6 || is_done=
	[ -z "$DYING" ]

	# repair.md, "Replace a rank"
	dmg system exclude --ranks "$rank" | note
	wait_until 400 is_rebuilt_without "$rank"
	dmg system clear-exclude --ranks "$rank"
	start_host ours 4
	dmg storage format --replace -l host4 --wait
	dmg pool reintegrate tank --ranks "$rank" --wait | note
	[ -n "$is_done" ] || follow 6
	wait_until 120 dmg system health --ignore CONTAINERS_UNCHECKED,POOL_TOO_FEW_DOMAINS
	survives_loss_of 5
}

# Otherwise the new engines' aggregation may fetch the pool's map by chance, while an old rank can still answer.
@test "a pool that aggregates nothing in the renewal rebuilds after later writes and the loss of a new host" {
	local box i
	old_site 1
	unmount_boxes
	follow 1 2 3 4
	dmg pool set-prop tank reclaim:disabled
	dmg system extend --hosts 'host[4-6]' --wait | note
	run -1 follow 6
	grep -q STOP_POOL_RESTART "$H/step.out"
	follow 5 6
	dmg pool set-prop tank reclaim:time

	for box in "${BOXES[@]}"; do mount_box "$box"; done
	for i in 1 2 3 4 5 6; do # a partial stripe makes aggregation read from other ranks
		dd if="$H/data" of="$H/EC_2P1G1/old$i" bs=4k count=1 conv=notrunc status=none
	done
	start_job
	wait_until 400 has_round 15 # aggregation leaves the latest writes alone
	survives_loss_of 4
}
