#!/usr/bin/env bats
# Text with control characters stays text, and oversized input is refused with its limit.
load lib

RAW=$'a\e[2J\nforged\xc2\x9bz'
SHOWN='a\x1b[2J\nforged\u009bz'

setup_file() {
	export AGENT_KEY=rsa:2048
	new_system
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=200MB tank
	export H PORT SERVER_PID
}
teardown_file() { end_host; }

kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
call() { "$LIB/mgmt_call" "$H/conf/control.yml" "$1" "$2" 10; }
letters() { head -c "$1" /dev/zero | tr '\0' x; }
is_clean() { ! LC_ALL=C grep -aE $'\e|\x9b|^forged' "$@"; }

# escapes COMMAND...: its output holds the text, in escaped form only.
escapes() {
	run "$@"
	printf '%q\n' "$output"
	[[ $output == *"$SHOWN"* ]] && is_clean <<<"$output"
}

# refused TEXT COMMAND...
refused() {
	run "${@:2}"
	echo "${output:0:500}"
	[ "$status" = 1 ] && [[ $output == *"$1"* ]]
}

@test "keys, attributes and errors are escaped on the terminal, and exact in JSON" {
	kv cont create tank box
	echo value >"$H/value"
	kv put tank box "$RAW"$'\xff' <"$H/value"
	[ "$(kv list tank box)" = "$SHOWN\xff 6" ]
	[[ $(kv -j list tank box | jq -r '.. | .key_hex? // empty') == 611b*7aff ]]
	kv put tank box $'two\nlines' <"$H/value"
	kv delete tank box "$(kv -j list tank box | jq -r '.response[].key | select(startswith("two"))')"
	escapes kv list tank "$RAW"
	escapes dmg system get-attr "$RAW"
	dmg system set-attr "$RAW:$RAW"
	escapes dmg system get-attr
	dmg_json system get-attr | is_clean
	[ "$(dmg_json system get-attr | jq -r '.response.attributes[]')" = "$RAW" ]
	printf '%s: 1\n' "\"$SHOWN\"" >"$H/bad.yml"
	escapes "$BIN/daos_server" config check -o "$H/bad.yml"
}

@test "Unicode's noncharacters pass unchanged in arguments, paths, YAML and ACL entries" {
	local text
	text=a$(printf '\xef\xb7%b' \\x9{{0..9},a,c})z
	dmg system set-attr "odd:$text"
	[ "$(dmg_json system get-attr odd | jq -r .response.attributes.odd)" = "$text" ]
	dmg system del-attr odd
	ln -s certs "$H/$text"
	sed "s|/certs/|/$text/|" "$H/conf/control.yml" >"$H/$text.yml"
	grep -F "$text" "$H/$text.yml"
	echo "A::$text@:r" >"$H/acl"
	"$DMG" -o "$H/$text.yml" pool update-acl tank --acl-file "$H/acl"
	dmg pool get-acl tank | grep -Fx "A::$text@:r"
	dmg pool delete-acl tank --principal "u:$text@"
	refused "\"$text\"" dmg system get-attr "$text"
	refused 'is not text' dmg system get-attr $'\xff\x81\x91'
}

@test "a YAML key that reads like advice stays in its sentence" {
	local key='x); run dmg system erase'
	echo "\"$key\": 1" | cat "$H/conf/control.yml" - >"$H/advice.yml"
	refused "field $key not found" "$DMG" -o "$H/advice.yml" system query
	[[ $output != *$'\n    dmg'* ]]
}

@test "logs cannot be forged" {
	run dmg --log-file "$H/log/dmg.log" system get-attr "missing$RAW"
	escapes cat "$H/log/dmg.log"
	dmg server set-logmasks -m DEBUG
	run call PoolEvict "$(jq -n --arg m "$RAW" '{id: "tank", machine: $m}')"
	run call SystemCleanup "$(jq -n --arg m "$RAW" '{machine: $m}')"
	sed "s/^name:.*/name: \"a\\\\e\\\\nforged\"/" "$H/conf/control.yml" >"$H/other.yml"
	run "$DMG" -o "$H/other.yml" system query
	grep -F 'a\x1b\nforged' "$H/log/server.log"
	is_clean "$H"/log/*
}

@test "lists and request fields have limits, in dmg and in the server" {
	local many
	many=$(for i in {1..9}; do echo "${i}00000-${i}16000"; done | paste -sd,)
	refused "longer than 16385" dmg system query --ranks 0-4000000000
	refused "longer than 16385" dmg system query --rank-hosts 'h[0-4000000000]'
	refused "at most 131072 ranks" dmg system query --ranks "$many"
	refused "at most 131072 ranks" call SystemQuery "{\"ranks\":\"$many\"}"
	refused "at most 16385 separate" dmg system query --ranks "$(seq -s, 0 2 33000)"
	refused "at most 131072 hosts" dmg system query --rank-hosts "h[$many]"
	refused "at most 131072 hosts" call SystemQuery "{\"hosts\":\"h[$many]\"}"
	refused "at most 1024 bytes" dmg system query --rank-hosts "$(letters 1024)[1-9]"
	refused "at most 1024 are" call PoolEvict "{\"id\":\"$(letters 1025)\"}"
	refused "at most 1024 devices" dmg firmware query -t scm --devices "$(seq -s, 1025)"
	sed "1i fault_path: /$(letters 512)" "$H/conf/server.yml" >"$H/other.yml"
	refused "at most 512 bytes" "$BIN/daos_server" config check -o "$H/other.yml"
	refused "key too long" dmg system set-attr "$(letters 5000):1"
	refused "at most 64 are" call PoolEvict "{\"id\":\"tank\",\"svc_ranks\":[$(seq -s, 65)]}"
}

@test "attributes stop growing while they can still be listed" {
	local value i
	value=$(letters 127000)
	for i in {1..32}; do
		dmg system set-attr "k$i:$value"
	done
	refused del-attr dmg system set-attr "k33:$value"
	[ "$(dmg_json system get-attr | jq '.response.attributes.k32 | length')" = 127000 ]
	refused "at most" call SystemGetAttr "$(jq -n '{keys: [range(40) | "k1"]}')"
	dmg system set-attr "k1:$value"
	dmg system del-attr k1
	dmg system set-attr "k33:$value"
}

@test "huge files, endless files and abandoned FIFOs are refused; pipes work" {
	truncate -s 100G "$H/huge"
	mkfifo "$H/fifo"
	for file in "$H/huge" /dev/zero "$H/fifo"; do
		refused "$file" timeout 20 "$DMG" -o "$file" system query
		sed "s|ca_cert:.*|ca_cert: $file|" "$H/conf/control.yml" >"$H/other.yml"
		refused "$file" timeout 20 "$DMG" -o "$H/other.yml" system query
	done
	"$DMG" -o <(cat "$H/conf/control.yml") system query
}
