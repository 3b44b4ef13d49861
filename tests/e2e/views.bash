# Compares the pool list, the status, health, the metrics and the console. Each host has $TELEMETRY_PORT.
# shellcheck shell=bash
# shellcheck source=telemetry.bash
. "$BATS_TEST_DIRNAME/../e2e/telemetry.bash"

status_line() { sed -n "s/^$1: *//p" "$H/status"; }
# The ranks as "CONDITION=COUNT ...", from lines with those two words.
sorted_pairs() { tr ' ' = | sort | xargs; }

# commands_show POOL_CONDITION RANKS: for all pools. RANKS is as in 'joined=2 maintenance=1'.
commands_show() {
	local n page
	dmg system status >"$H/status" && dmg_json system status >"$H/status.json" &&
		dmg_json pool list >"$H/list.json" || return
	dmg pool list >"$H/list" 2>&1 || true # it fails while the space is not known
	n=$(jq .response.pools.total "$H/status.json")
	[ "$(awk -v word="$1" '$3 == word || $4 == word' "$H/list" | wc -l)" = "$n" ] &&
		[ "$(jq -r '[.response.pools[].condition] | unique | join(" ")' "$H/list.json")" = "$1" ] &&
		[ "$(status_line Pools | cut -d ';' -f 1)" = "$n $1" ] &&
		[ "$(jq -c .response.pools.conditions "$H/status.json")" = "{\"$1\":$n}" ] &&
		[ "$(status_line Ranks | tr , '\n' | awk '{ print $2, $1 }' | sorted_pairs)" = "$2" ] &&
		[ "$(jq -r '.response.ranks.conditions | to_entries[] | "\(.key) \(.value)"' "$H/status.json" | sorted_pairs)" = "$2" ] ||
		return
	page=$(http_get /metrics "$(jq -r '.response.leader | split(":")[0]' "$H/status.json")") &&
		[ "$(grep -c "^daos_pool_condition{.*condition=\"$1\"} 1" <<<"$page")" = "$n" ] &&
		[ "$(sed -n 's/^daos_system_rank_conditions{condition="\(.*\)"}/\1/p' <<<"$page" | sorted_pairs)" = "$2" ]
}

# views_show NAME POOL_CONDITION RANKS: the console too. With IS_IDLE set, it also compares the figures.
views_show() {
	local rc=0
	wait_until 240 commands_show "$2" "$3" || rc=1
	echo "== $1"
	cat "$H/status" "$H/list"
	dmg system health || true
	[ $rc = 0 ] || return
	PROBLEMS=$(status_line Health | cut -s -d ' ' -f 2-) CAPACITY=$(status_line Capacity | grep -o 'of .*;' || true) \
		DMG=$DMG SCRATCH=$H node "$TOP/tests/console/views.js" "$1" "$(<"$H/status.json")" "$(<"$H/list.json")" 3>&-
}

has_browser() { [ -d "$TOP/tests/console/node_modules" ] && command -v "${CHROMIUM:-chromium}" >/dev/null; }
# The checks that health reports about pools.
pool_checks() { dmg_json system health 2>/dev/null | jq -r '[.response.problems[] | select(.pool != "").id] | unique | join(" ")'; }
# The commands that reintegrate, in all fixes.
reintegrations() { dmg_json system health 2>/dev/null | jq -r '.response.problems[].fix' | grep -oE 'dmg [a-z]+ reintegrate.*' | sort -u; }
advises_only() { [ "$(reintegrations)" = "$1" ]; }
