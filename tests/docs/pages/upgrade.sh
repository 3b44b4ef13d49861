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

# Upstream's package stops and disables the server, and our triggers start it again.
command -v clush >/dev/null || skip 'needs clush'
printf '#!/bin/sh\nsystemctl disable --now daos_server && systemctl start daos_server\n' | install /dev/stdin /usr/local/bin/dnf
export servers='host[1-3]' release=2.8.1
before=$(incarnations)
block upgrade-the-engines 1
block upgrade-the-engines 2
for host in host1 host2 host3; do
	eventually grep -q 'stays stopped' "$HOSTS/$host/var/log/service.log"
done
[ "$(incarnations)" = "$before" ]
block upgrade-the-engines 3
joined 3
eventually value_is_intact
