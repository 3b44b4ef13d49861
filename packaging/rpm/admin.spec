# Dependencies and scriptlets of the admin subpackage. reboot-hosts needs jq.
Recommends: jq
Requires(preun): %{name}-libs = %{epoch}:%{version}-%{release}

%preun admin
# A link to nothing would stay in /usr/local.
if [ "$1" = 0 ]; then
	/usr/sbin/daos_switch upstream admin >/dev/null || :
fi

