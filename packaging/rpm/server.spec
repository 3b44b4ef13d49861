# Dependencies and scriptlets of the server subpackage. An upgrade does not restart the service:
# a running server replaces itself. If it refuses, it keeps running the old program.
%{?raft_dependency}
Requires: e2fsprogs
Requires(post,preun): %{name}-libs = %{epoch}:%{version}-%{release}
Requires(pre,post,preun): systemd >= 252
Recommends: logrotate
Recommends: python3
Provides: user(daos_server) group(daos_server)

%pre server
# The helper's group must exist before the files are unpacked.
systemd-sysusers --replace=/usr/lib/sysusers.d/%{name}.conf - <<'END'
@SYSUSERS@
END

%post server
systemd-tmpfiles --create %{name}.conf || :
# logrotate 3.18.0 fails on a log that lacks the group of its rule. The directory may be older than this package.
if [ "$(stat -c %%G /var/log/daos)" = daos_daemons ]; then
	chmod g+s /var/log/daos || :
	setpriv --reuid daos_server --regid daos_daemons --clear-groups chgrp -fh daos_daemons /var/log/daos/daos_*.log || :
fi
if [ "$(/usr/sbin/daos_switch status server)" = control-plane ]; then
	/usr/sbin/daos_switch control-plane server || :
	/usr/sbin/daos_switch control-plane admin 2>/dev/null || : # dmg may be new, or not installed
fi

%posttrans server
# Not in %%post: the libraries of the new release are complete only at the end of the transaction.
if [ "$(/usr/sbin/daos_switch status server)" = control-plane ] && [ -S /run/daos_server/daos_server.sock ]; then
	/opt/%{name}/bin/daos_server reexec --if-running --socket_dir /run/daos_server ||
		echo "WARNING: fix the cause and run 'daos_server reexec', or restart the server safely (docs/maintenance.md)" >&2
fi

%preun server
#REFUSE_REMOVAL#
if [ "$1" = 0 ] && [ "$(/usr/sbin/daos_switch status server)" = control-plane ]; then
	refuse_while_engines_run %{name}-server
	systemctl disable daos_server.service || :
	[ ! -d /run/systemd/system ] || systemctl stop daos_server.service
	# The service is disabled, so upstream's server does not start on a database that was not exported.
	/usr/sbin/daos_switch upstream server --force
	/usr/sbin/daos_switch upstream admin
fi

