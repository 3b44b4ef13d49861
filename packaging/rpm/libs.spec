# Dependencies and scriptlet of the libs subpackage.
%{?libs_dependencies}

%preun libs
# rpm goes on with the other packages after the server's has refused, and the server needs this one.
#REFUSE_REMOVAL#
if [ "$1" = 0 ] && grep -qs '^ExecStart=/opt/%{name}/' /etc/systemd/system/daos_server.service; then
	refuse_while_engines_run %{name}-libs
fi

