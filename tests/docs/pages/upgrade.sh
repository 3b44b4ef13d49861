# shellcheck shell=bash
new_system 3
new_value
incarnations() { dmg -j system query | jq -c '[.response.members[].incarnation]'; }
before=$(incarnations)
for host in host1 host2 host3; do
	block upgrade-the-servers 1 $host
	printed '1 of 1 engines are running'
done
dmg system health
[ "$(incarnations)" = "$before" ]
value_is_intact

dmg system rolling-restart # where the page sends its reader
[ "$(incarnations)" != "$before" ]
eventually value_is_intact
