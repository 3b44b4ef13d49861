# shellcheck shell=bash
new_system 3
new_value
incarnations() { dmg -j system query | jq -c '[.response.members[].incarnation]'; }
before=$(incarnations)
block upgrade-the-servers
printed '1 of 1 engines are running'
[ "$(incarnations)" = "$before" ]
value_is_intact

dmg system rolling-restart # where the page sends its reader
[ "$(incarnations)" != "$before" ]
eventually value_is_intact
