# Builds the Debian packages. Sourced by scripts/package, which defines the variables.
# shellcheck shell=bash disable=SC2154

# deb_depends COMPONENT: prints the packages of the libraries that its binaries link, if any.
deb_depends() (
	mapfile -t binaries < <(elf_files "$stage/$1")
	[ ${#binaries[@]} != 0 ] || exit 0
	cd "$stage" || exit
	install -D /dev/null debian/control # dpkg-shlibdeps expects a source package
	dpkg-shlibdeps -O "${binaries[@]}" | sed 's/^shlibs:Depends=//'
)

# installed_kib DIR: by Debian's rule, which does not depend on the file system as du does.
installed_kib() { find "$1" -type f -printf '%s\n' -o -printf '1\n' | awk '{ kib += int(($1 + 1023) / 1024) } END { print kib }'; }

# deb_control COMPONENT REQUIRED SUMMARY
deb_control() {
	local depends required
	depends=$(deb_depends "$1")
	# src/replica uses the inner fields of this version.
	[[ $depends != *libraft0* ]] || depends+=", libraft0 (>= 0.22.1), libraft0 (<< 0.22.1+)"
	for required in $2; do
		depends+=", $name-$required (= $epoch:$version-$release)"
	done
	echo "Package: $name-$1"
	case $1 in
	server)
		# libmicrohttpd is loaded at run time.
		depends+=", e2fsprogs, libmicrohttpd12, systemd | systemd-sysusers, systemd | systemd-tmpfiles"
		echo "Recommends: $name-admin, kmod, logrotate, pciutils, procps, python3" # the last for daos_qualify
		echo "Suggests: $name-engine, ipmctl"
		echo "Conflicts: daos-server, daos-firmware"
		;;
	agent)
		depends+=", libmicrohttpd12, systemd | systemd-sysusers, systemd | systemd-tmpfiles"
		echo "Recommends: logrotate"
		echo "Conflicts: daos-client"
		;;
	admin)
		depends+=", libmicrohttpd12" # dmg console loads it at run time
		echo "Recommends: jq" # for reboot-hosts
		echo "Conflicts: daos-admin"
		;;
	esac
	cat <<-END
		Source: $name
		Version: $epoch:$version-$release
		Architecture: $(dpkg --print-architecture)
		Maintainer: $maintainer
		Installed-Size: $(installed_kib "$stage/$1/usr")
		Depends: ${depends#, }
		Section: admin
		Priority: optional
		Description: DAOS control plane: $3
		 $description
	END
}

deb_changelog() {
	cat <<-END
		$name ($epoch:$version-$release) unstable; urgency=medium

		  * Built from the project's tree. /usr/share/doc/daos/compatibility.md lists
		    the releases and their changes.

		 -- $maintainer  $(date -R -u -d "@$SOURCE_DATE_EPOCH")
	END
}

build_deb() {
	local component required summary root script
	stage_install /usr "lib/$(dpkg-architecture -q DEB_HOST_MULTIARCH)"
	find "$stage/all" -type f \( -name '*.so' -o -name '*.so.*' \) -exec chmod 0644 {} +
	gzip -9n "$stage"/all/usr/share/man/man[58]/*
	split_components /usr
	activate_logrotate /usr
	while IFS='|' read -r component required summary _; do
		root=$stage/$component
		mkdir "$root/DEBIAN"
		deb_changelog | gzip -9n | install -D -m 0644 /dev/stdin "$root/usr/share/doc/$name-$component/changelog.Debian.gz"
		deb_control "$component" "$required" "$summary" >"$root/DEBIAN/control"
		(cd "$root" && find usr -type f -exec md5sum {} + | sort -k 2 >DEBIAN/md5sums)
		case $component in
		libs)
			echo "activate-noawait ldconfig" >"$root/DEBIAN/triggers"
			find "$root" -type l -name '*.so.*' -printf "%f $name-libs (>= $epoch:$version)\n" |
				sed 's/\.so\./ /' | sort >"$root/DEBIAN/shlibs"
			;;
		server | agent)
			echo "/etc/logrotate.d/$name-$component" >"$root/DEBIAN/conffiles"
			for script in postinst prerm postrm; do
				with_removal_check <"$top/packaging/debian/$component.$script" | install /dev/stdin "$root/DEBIAN/$script"
			done
			;;
		esac
		set_file_times "$root"
		dpkg-deb --root-owner-group -Zxz -z1 --build "$root" "$output" >/dev/null
	done < <(staged_components)
}
