# Part of the packages' removal scripts. Engines are children of the server, and would die with it.
# shellcheck shell=sh
refuse_while_engines_run() {
	[ -d /run/systemd/system ] || return 0
	server=$(systemctl show --property MainPID --value daos_server.service) || return 0
	[ "${server:-0}" != 0 ] && grep -qsE "^PPid:\s+$server\$" /proc/[0-9]*/status || return 0
	{
		echo "ERROR: $1 was not removed, because daos_server runs engines on this host."
		echo "  If the system stays in use, first put the host into maintenance, or retire it (docs/maintenance.md)."
		echo "  Otherwise run 'dmg system stop'. Then run 'systemctl stop daos_server', and repeat the removal."
	} >&2
	exit 1
}
