# The containers of hosts.sh as hosts of EL9: with dnf instead of apt, a drive, and an administrator who has sudo.
# Their repositories have our RPMs and stand-ins for upstream's. Sourced after hosts.sh. See README.md.
# shellcheck shell=bash disable=SC2154
rpm_servers=(host1 host2 host3)
rpm_password=rosebud

# ---- repositories ----

# build_rpms NAME: makes that repository of the spec file on standard input, and the files in NAME.files.
build_rpms() {
	local repository=$hosts_dir/repositories/$1
	cat >"$repository.spec"
	rm -rf "$repository"
	rpmbuild --quiet -bb --nodeps -D "_topdir $repository.build" -D "_rpmdir $repository" -D "payload $repository.files" \
		-D '__os_install_post %{nil}' -D '_build_id_links none' -D '_binary_payload w0.ufdio' "$repository.spec" \
		>>"$hosts_dir/log" 2>&1 || die "$(tail "$hosts_dir/log")"
	rm -rf "$repository".{spec,build,files}
	createrepo_c --quiet "$repository"
}

# copy_libraries DIR PATH...: copies what the programs in those paths load from this machine, and the hosts lack.
copy_libraries() {
	local file
	{ find "${@:2}" -type f \( -perm -u+x -o -name '*.so*' \) -exec ldd {} + 2>/dev/null || true; } |
		sed -En 's,.* => ((/usr)?/lib.*) \(.*,\1,p' | sort -u | while read -r file; do
		[ -e "$hosts_dir/rpm-$hosts_suite$file" ] || install -D "$file" "$1/${file##*/}"
	done
}

# make_own_repository NAME RELEASE
make_own_repository() {
	local repository=$hosts_dir/repositories/$1
	step "packages: $1"
	rm -rf "$repository"
	"$top/scripts/package" --output "$repository" --release "$2" rpm >>"$hosts_dir/log"
	createrepo_c --quiet "$repository"
}

# Its package stands for all that our RPMs require of the distribution.
make_base_repository() {
	local repositories=$hosts_dir/repositories file
	rm -rf "$repositories"/{base.files,unpacked}
	for file in "$repositories"/ours/*.rpm; do
		rpm2cpio "$file" | cpio --quiet -id -D "$repositories/unpacked"
	done
	mkdir -p "$repositories/base.files"
	copy_libraries "$repositories/base.files" "$repositories/unpacked"
	rm -rf "$repositories/unpacked"
	build_rpms base <<-END
		$(spec_header base-system 1)
		Provides: /sbin/ldconfig
		$(rpm -qpR "$repositories"/ours/*.rpm | awk '!/^(daos-control-plane|rpmlib\(|libdaos_)/ { print "Provides:", $1 }' | sort -u)
		%description
		%install
		mkdir -p %{buildroot}/usr/lib && cp -a %{payload} %{buildroot}/usr/lib/x86_64-linux-gnu
		%files
		/usr/lib/x86_64-linux-gnu
	END
}

spec_header() { printf '%s\n' "Name: $1" "Version: $2" 'Release: 1' 'Summary: stand-in' 'License: none' 'AutoReqProv: no'; }

# spec_part PART SERVICE: like upstream's, its scripts disable and stop the service also in an upgrade.
spec_part() {
	printf '%s\n' "%package $1" 'Summary: stand-in' 'AutoReqProv: no' 'Requires: daos = %{version}-1' "%description $1"
	[ $# = 1 ] || cat <<-END
		%post $1
		ldconfig
		systemctl --no-reload preset $2
		%preun $1
		systemctl --no-reload disable --now $2
	END
	echo "%files $1"
}

# release_of FILE: the release of upstream's build whose variables the file sets.
# shellcheck source=/dev/null
release_of() (. "$1" && cat "$UPSTREAM_SOURCE/VERSION")

# make_upstream_repository FILE: the repository daos-RELEASE. The dependencies keep their paths, which they have built in.
# shellcheck source=/dev/null
make_upstream_repository() (
	. "$1"
	local release prefix files dependencies part
	release=$(release_of "$1") prefix=$(realpath "$UPSTREAM_BIN/..")
	[ ! -d "$hosts_dir/repositories/daos-$release/repodata" ] || return 0
	step "packages: DAOS $release"
	files=$hosts_dir/repositories/daos-$release.files
	rm -rf "$files"
	mkdir -p "$files"/{etc/{daos/certs/clients,ld.so.conf.d},usr/{bin,lib64,lib/systemd/system}}
	cp -a "$prefix"/bin/{daos,daos_agent,daos_engine,daos_server*,dfuse,dmg} "$files/usr/bin"
	cp -a "$prefix"/lib64/{*.so*,daos_srv} "$files/usr/lib64"
	cp "$UPSTREAM_SOURCE"/utils/systemd/daos_{server,agent}.service "$files/usr/lib/systemd/system"
	cp "$UPSTREAM_SOURCE"/utils/config/daos_{server,agent,control}.yml "$files/etc/daos"
	install -D /bin/true "$files/usr/share/daos/control/setup_spdk.sh"
	read -ra dependencies < <(tr : ' ' <<<"${LD_LIBRARY_PATH:-}")
	for part in "${dependencies[@]}"; do
		find "$part" -name '*.so*' -exec cp -P --parents -t "$files" {} +
	done
	copy_libraries "$files/usr/lib64" "$prefix"/{bin,lib64} "${dependencies[@]}"
	printf '%s\n' /usr/lib64{,/daos_srv} "${dependencies[@]}" >"$files/etc/ld.so.conf.d/daos.conf"
	build_rpms "daos-$release" <<-END
		$(spec_header daos "$release")
		%description
		%install
		cp -a %{payload}/. %{buildroot}
		%post -p /sbin/ldconfig
		%postun -p /sbin/ldconfig
		%files
		/etc/ld.so.conf.d/daos.conf
		/usr/lib64
		$(printf '%s\n' "${dependencies[@]}")
		$(spec_part server daos_server.service)
		%config(noreplace) /etc/daos/daos_server.yml
		%attr(0700,daos_server,daos_server) /etc/daos/certs/clients
		%attr(4750,root,daos_server) /usr/bin/daos_server_helper
		$([ ! -e "$files/usr/bin/daos_server" ] || echo '%attr(2755,root,daos_server) /usr/bin/daos_server')
		/usr/bin/daos_engine
		/usr/lib/systemd/system/daos_server.service
		/usr/share/daos/control
		$(spec_part client daos_agent.service)
		%config(noreplace) /etc/daos/daos_agent.yml
		/usr/bin/daos
		/usr/bin/daos_agent
		/usr/bin/dfuse
		/usr/lib/systemd/system/daos_agent.service
		$(spec_part admin)
		%config(noreplace) /etc/daos/daos_control.yml
		/usr/bin/dmg
	END
)

# rpm_offer REPOSITORY...: dnf offers these on every host, beside our packages.
rpm_offer() {
	local host name
	for host in "${!hosts_address[@]}"; do
		for name in base ours "$@"; do
			printf '[%s]\nname=%s\nbaseurl=file:///repositories/%s\ngpgcheck=0\n' "$name" "$name" "$name"
		done | hosts_on "$host" sh -c 'cat >/etc/yum.repos.d/test.repo'
	done
}

# ---- hosts ----

# The users are those of upstream's packages. Neither its engine nor its helper may use hugepages or PCI devices.
make_rpm_system() {
	local system=$hosts_dir/rpm-$hosts_suite
	[ ! -d "$system" ] || return 0
	make_control_system "$hosts_suite"
	derive_system "$hosts_dir/control-$hosts_suite" "$system.debian" dnf rpm fuse3 e2fsprogs
	"${CC:-cc}" -shared -fPIC -o "$system.debian/usr/lib/no_hugepages.so" "$top/tests/upstream/no_hugepages.c" -ldl
	in_system "$system.debian" bash -ec "
		rm /usr/bin/{apt*,dpkg*} /etc/{debian_version,os-release}
		printf '%s\n' NAME=Rocky ID=rocky VERSION_ID=9.6 >/etc/os-release
		mkdir -p /etc/{rpm,yum.repos.d,dnf/vars,systemd/system-preset}
		echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros
		echo 9 >/etc/dnf/vars/releasever
		echo 'disable *' >/etc/systemd/system-preset/99-default.preset
		echo /usr/lib/no_hugepages.so >/etc/ld.so.preload
		groupadd -r daos_metrics && groupadd -r daos_daemons
		useradd -r -U -s /sbin/nologin -G daos_metrics,daos_daemons daos_server
		useradd -r -U -s /sbin/nologin -G daos_daemons daos_agent
		install -d -m 0775 -o daos_server -g daos_daemons /var/daos /var/log/daos
		useradd -m -s /bin/bash -G sudo deploy && echo deploy:$rpm_password | chpasswd
		printf '%s\n' '[Unit]' Before=network-online.target '[Service]' Type=oneshot RemainAfterExit=yes \
			ExecStart=/source/tests/install/hardware.guest '[Install]' WantedBy=multi-user.target \
			>/etc/systemd/system/hardware.service
		systemctl enable hardware"
	mv "$system.debian" "$system"
}

# rpm_build FILE...: makes the hosts' system and the repositories. Only those of our packages are made anew.
rpm_build() (
	exec 9>"$hosts_dir/lock"
	flock 9
	install_packages debootstrap systemd-container iproute2 openssh-client procps rpm cpio createrepo-c
	make_rpm_system
	for file; do make_upstream_repository "$file"; done
	make_own_repository ours 1
	make_own_repository ours-next 2
	make_base_repository
)

# add_drive HOST: the containers inherit the descriptor, and the kernel detaches the loop device when they end.
add_drive() {
	local image=$hosts_shared/$1/image loop held
	truncate -s 16G "$image"
	loop=$(losetup --find --show "$image")
	# shellcheck disable=SC2034 # only kept open
	exec {held}<"$loop"
	losetup --detach "$loop"
	rm "$image"
	stat -c '%n %Hr %Lr' "$loop" >>"$hosts_shared/$1/drives"
}

# Only the user deploy can log in.
describe_rpm_host() {
	local changes=$hosts_set/$1/changes
	describe_host "$1" rpm "$hosts_suite"
	mkdir -p "$changes/home/deploy"
	mv "$changes/root/.ssh" "$changes/home/deploy"
	if [ "$1" = control ]; then
		cp -p "$hosts_set/id_ed25519" "$changes/home/deploy/.ssh"
		mkdir -p "$changes/home/deploy/.ansible/collections/ansible_collections/daos"
		ln -s /source/packaging/ansible "$changes/home/deploy/.ansible/collections/ansible_collections/daos/control_plane"
	fi
	chown -R --reference "$hosts_dir/rpm-$hosts_suite/home/deploy" "$changes/home/deploy"
	install -D -m 0644 /dev/null "$hosts_shared/$1/drives"
}

# rpm_up: boots empty hosts in place of the set's earlier ones.
rpm_up() (
	hosts_down
	rm -rf "$hosts_set"
	mkdir -p "$hosts_set/repositories"
	install -d -m 1777 "$hosts_shared"
	cp -al "$hosts_dir"/repositories/{base,ours*,daos-*} "$hosts_set/repositories"
	ssh-keygen -q -t ed25519 -N '' -C control -f "$hosts_set/id_ed25519"
	for host in "${!hosts_address[@]}"; do describe_rpm_host "$host"; done
	for host in "${rpm_servers[@]}"; do add_drive "$host"; done
	start_hosts
)
