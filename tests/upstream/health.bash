# Helpers for comparing dmg's judgement with the data that can be read.
# shellcheck shell=bash
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

# says PATTERN ARGUMENT...: the output of `dmg system ARGUMENT...` matches, with each problem on one line.
says() {
	{ dmg system "${@:2}" 2>&1 || true; } | sed -z 's/\n  */ /g' >"$H/report"
	grep -q "$1" "$H/report"
}
expect() {
	local rc=0
	wait_until 120 says "$@" || rc=1
	printf '$ dmg system %s\n%s\n' "${*:2}" "$(cat "$H/report")"
	return $rc
}
rank_of() { dmg_json system query | jq ".response.members[] | select(.addr == \"$(address "$1")\") | .rank"; }

# settles ID...: waits until health reports exactly these, and fails if it reports another error meanwhile.
settles() {
	: >"$H/errors"
	wait_until 240 reports_only "$@" || { cat "$H/report"; return 1; }
	local id
	for id; do
		sed -i "/^\[ERROR\] $id /d" "$H/errors"
	done
	sort -u "$H/errors"
	[ ! -s "$H/errors" ]
}
reports_only() {
	dmg system health >"$H/report" 2>&1 || true
	sed -z 's/\n  */ /g' "$H/report" | grep '^\[ERROR' >>"$H/errors"
	[ "$(sed -n 's/^\[[A-Z]*\] \([A-Z_]*\).*/\1/p' "$H/report" | sort -u | xargs)" = "$*" ]
}

daos() { timeout "${DAOS_LIMIT_S:-180}" "$UPSTREAM_BIN/daos" "$@"; }
# fill POOL CONTAINER CLASS [OPTION...]: a new container with a file that has parts on all ranks.
fill() {
	[ -e "$H/value" ] || head -c 8M /dev/urandom >"$H/value"
	daos container create --type POSIX --file-oclass "$3" "${@:4}" "$1" "$2"
	daos filesystem copy --src "$H/value" --dst "daos://$1/$2"
}
# is_intact POOL/CONTAINER
is_intact() {
	rm -f "$H/read"
	daos filesystem copy --src "daos://$1/value" --dst "$H/read" && cmp "$H/value" "$H/read"
}
is_damaged() { [[ $(is_intact "$1" 2>&1) == *DER_RF* ]]; }
# is_rebuilt POOL N: N targets are out, and their rebuild has ended.
is_rebuilt() {
	dmg_json pool query --health-only "$1" 2>/dev/null |
		jq -e ".response | .disabled_targets == $2 and .rebuild.state == \"done\"" >/dev/null
}

# The present as an epoch: sixteenths of a nanosecond since 2021.
epoch() { printf %x $((($(date +%s%N) - 1609459200000000000) * 16)); }

# block PAGE ANCHOR.N: runs block N below that heading of a page of the manual.
block() {
	local text
	text=$(PYTHONPATH=$TOP/tests/docs python3 -Bc 'import blocks, pathlib, sys
print({b.name: b.text for b in blocks.read_blocks(pathlib.Path(sys.argv[1]))}[sys.argv[2]])' "$TOP/docs/$1.md" "$2") || return
	eval "$text"
}
