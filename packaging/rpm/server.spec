# Dependencies and scriptlets of the server subpackage. An upgrade does not restart the service.
Requires: e2fsprogs
Requires(pre,post,preun): systemd >= 252
Provides: user(daos_server) group(daos_server)

%pre server
# The helper's group must exist before the files are unpacked.
systemd-sysusers --replace=/usr/lib/sysusers.d/%{name}.conf - <<'END'
%(cat "%{staged}/usr/lib/sysusers.d/%{name}.conf")
END

%post server
systemd-tmpfiles --create %{name}.conf || :
if [ "$(/usr/sbin/daos_switch status)" = control-plane ]; then
	/usr/sbin/daos_switch control-plane || :
fi

%preun server
if [ "$1" = 0 ] && [ "$(/usr/sbin/daos_switch status)" = control-plane ]; then
	systemctl disable daos_server.service || :
	[ ! -d /run/systemd/system ] || systemctl stop daos_server.service
	/usr/sbin/daos_switch upstream
fi

