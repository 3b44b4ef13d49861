# shellcheck shell=bash
command -v curl >/dev/null || skip "needs curl"
new_system 1
new_value
daos_server cert issue /var/lib/daos-ca --role viewer --name eve --key ec:P-256
sed 's|/etc/daos/certs/admin|/var/lib/daos-ca/eve|' /etc/daos/daos_control.yml >~/.daos_control.yml
fails dmg system set-attr by:eve

# The block serves until it is interrupted, and its output is needed before that.
bash -e "$BLOCKS/open-the-console.1" >printed &
# shellcheck disable=SC2034 # all_blocks_ran reads it
ran["open-the-console.1"]=1
eventually grep -q 'http://.*#token=' printed
link=$(grep -o 'http://[^ ]*' printed)
# api SECRET PATH [OPTION...]
api() { curl -fsS -H "Authorization: Bearer $1" "${link%/*}/api/$2" "${@:3}"; }
key=$(api "${link#*#token=}" session -X POST | jq -r .key)
has_read_all() {
	api "$key" status | jq -e '.sections | length > 0 and all(.error == "" and .version > 0)'
}
eventually has_read_all
api "$key" pools | grep tank
# shellcheck disable=SC2034 # shown reads it
output=$(<printed)
shown console '^Paste'
