# For tests of absent ranks with upstream's engine.
# shellcheck shell=bash
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

member() { dmg_json system query | jq -r ".response.members[] | select(.addr | startswith(\"$NET.$1:\")) | .$2"; }
host_is() { [ "$(member "$1" state)" = "$2" ]; }
pool() { dmg_json pool query --health-only "$1" | jq -c ".response | $2"; }
# The version of the pool map rises with every exclusion, so no rebuild has run while it is 1.
never_rebuilt() { [ "$(pool "$1" .version)" = 1 ] && [ "$(pool "$1" .rebuild.state)" = '"idle"' ]; }
lacks_rank() { [ "$(pool "$1" .disabled_ranks)" = "[$2]" ]; }
is_rebuilt() { lacks_rank "$1" "$2" && [ "$(pool "$1" '[.rebuild.state, .rebuild.degraded]')" = '["done",false]' ]; }
unreserved() { [ "$(dmg_json system maintenance list | jq '.response.reservations | length')" = 0 ]; }
reported_dead() { grep -qs "swim_rank_dead.*rank: \[$1\]" "$H"/*/log/server.*; }
has_passed() { [ "$SECONDS" -ge "$1" ]; }
daos() { timeout 300 "$UPSTREAM_BIN/daos" "$@"; }

store() {
	daos container create --type POSIX "${@:3}" "$1" "$2"
	daos filesystem copy --src "$H/value" --dst "daos://$1/$2"
}
is_intact() {
	rm -f "$H/read"
	daos filesystem copy --src "daos://$1/$2/value" --dst "$H/read"
	cmp "$H/value" "$H/read"
}

# new_site_of HOSTS: with a value for `store`.
new_site_of() {
	new_site "$1" upstream
	head -c 8M /dev/urandom >"$H/value"
}
