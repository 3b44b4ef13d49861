# Helpers for tests of the system's identity.
# shellcheck shell=bash

# The identity in this host's superblock; empty if it has none.
system_id() { sed -n 's/^# system_id: //p' "$H/scm0/superblock"; }
has_system_id() { [[ $(system_id) =~ ^[0-9a-f]{16}$ ]]; }
# rank_of I
rank_of() { sed -n 's/^rank: //p' "$H/$1/scm0/superblock"; }

# list_replicas I...: this host's mgmt_svc_replicas.
list_replicas() {
	local i list=
	for i; do list+="${list:+, }'$NET.$i:$PORT'"; done
	config_set "s/^mgmt_svc_replicas:.*/mgmt_svc_replicas: [$list]/"
}

# problems ID FIELD: of the problems with that id in the health report.
problems() { dmg_json system health 2>/dev/null | jq -r ".response.problems[] | select(.id == \"$1\") | .$2"; }
# reports ID HOSTS
reports() { [ "$(problems "$1" hosts)" = "$2" ]; }
