# Builds the RPMs. Sourced by scripts/package, which defines the variables.
# shellcheck shell=bash disable=SC2154

rpm_prefix=/opt/$name
rpm_glibc=2.34
# These come from the target host: they follow its kernel, drivers or security updates. All others are
# bundled, because EL9 lacks them or has an older version than the build host.
host_libraries='^(ld-linux.*|lib(c|m|pthread|crypto|ssl|gnutls|blkid|mount|uuid|fabric|hwloc|ndctl))\.so'

# bundle_library SONAME: copies a library, its copyright file and the libraries that it needs.
bundle_library() {
	local copy=$stage/all$rpm_prefix/lib64/$1 notices=$stage/all$rpm_prefix/share/doc/bundled file package
	[[ ! $1 =~ $host_libraries && ! -e $copy ]] || return 0
	file=$(realpath -e "$(cc -print-file-name="$1")") || die "library $1 is not installed"
	package=$(dpkg-query -S "*${file#/usr}" | sed -n '1s/:.*//p')
	install "$file" "$copy"
	install -D -m 0644 "/usr/share/doc/$package/copyright" "$notices/$package.copyright"
	dpkg-query -W "$package" >>"$notices/versions"
	bundle_needed "$copy"
}

bundle_needed() {
	local soname
	for soname in $(patchelf --print-needed "$1"); do
		bundle_library "$soname"
	done
}

check_glibc() {
	local newest
	newest=$(objdump -p "$1" | sed -n 's/.* GLIBC_\([0-9.]*\)$/\1/p' | sort -V | tail -n 1)
	dpkg --compare-versions "$newest" le "$rpm_glibc" ||
		die "${1##*/} needs glibc $newest, but EL9 has $rpm_glibc: build the RPMs on Debian 12"
}

# Turns an installation into one that can stand beside upstream's packages.
rpm_layout() {
	local root=$stage/all$rpm_prefix file binaries
	mapfile -t binaries < <(elf_files "$root")
	for file in "${binaries[@]}"; do
		bundle_needed "$file"
	done
	bundle_library libmicrohttpd.so.12 # loaded at run time
	cp -r /usr/share/common-licenses "$root/share/doc/bundled/" # the copyright files refer to them
	mapfile -t binaries < <(elf_files "$root")
	for file in "${binaries[@]}"; do
		check_glibc "$file"
		# Absolute, because the loader ignores $ORIGIN in a set-user-ID program.
		patchelf --set-rpath "$rpm_prefix/lib64" "$file"
	done
	sed -i "s|^Libs: |&-Wl,-rpath,$rpm_prefix/lib64 |" "$root"/lib64/pkgconfig/*.pc
	# The server looks here last, so it prefers upstream's helper, which has SPDK.
	mkdir "$root/libexec"
	mv "$root/bin/daos_server_helper" "$root/libexec/"
	rm "$root/bin/daos_firmware_helper"
	install "$top/packaging/rpm/daos_switch" "$root/bin/"
	gzip -9n <"$top/packaging/man/daos_switch.8" >"$root/share/man/man8/daos_switch.8.gz"
}

# rpm_triggers COMPONENT: prints the triggers on upstream's package with the same service, if there is one.
rpm_triggers() {
	local -A upstream=([server]=daos-server [agent]=daos-client)
	[ -z "${upstream[$1]:-}" ] ||
		sed "s/@COMPONENT@/$1/g; s/@UPSTREAM@/${upstream[$1]}/g" "$top/packaging/rpm/triggers.spec.in"
}

# rpm_subpackage COMPONENT REQUIRED SUMMARY: prints its sections of the spec file.
rpm_subpackage() {
	local package=${1/%dev/devel} required
	printf '\n%%package %s\nSummary: DAOS control plane: %s\n' "$package" "$3"
	for required in $2; do
		echo "Requires: $name-$required = $epoch:$version-$release"
	done
	[ ! -e "$top/packaging/rpm/$1.spec" ] || cat "$top/packaging/rpm/$1.spec"
	rpm_triggers "$1"
	printf '%%description %s\n%s\n%%files %s\n%%defattr(-,root,root)\n' "$package" "$description" "$package"
	find "$stage/$1" -type d -path "$stage/$1$rpm_prefix*" -printf '%%dir /%P\n' -o \
		-path '*/libexec/daos_server_helper' -printf '%%attr(4750,root,daos_server) /%P\n' -o \
		-path '*/etc/*' -type f -printf '%%config(noreplace) /%P\n' -o \
		! -type d -printf '/%P\n'
}

build_rpm() {
	local server=$stage/server component required summary bundled
	stage_install "$rpm_prefix" lib64
	rpm_layout
	bundled=$(find "$stage/all" -name '*.so.*' -printf '%f\n' | paste -s -d '|')
	split_components "$rpm_prefix"
	activate_logrotate "$rpm_prefix"
	mkdir -p "$server/usr/lib" "$stage/libs/usr/sbin" "$stage/buildroot"
	mv "$server$rpm_prefix"/lib/{sysusers,tmpfiles}.d "$server/usr/lib/"
	mkdir -p "$stage/agent/usr/lib"
	mv "$stage/agent$rpm_prefix"/lib/{sysusers,tmpfiles}.d "$stage/agent/usr/lib/"
	ln -sr "$stage/libs$rpm_prefix/bin/daos_switch" "$stage/libs/usr/sbin/"
	install -D -m 0644 "$top/packaging/rpm/profile.sh" "$stage/libs/etc/profile.d/$name.sh"
	cp "$top/packaging/rpm/main.spec" "$stage/$name.spec"
	while IFS='|' read -r component required summary _; do
		rpm_subpackage "$component" "$required" "$summary" >>"$stage/$name.spec"
		cp -a "$stage/$component/." "$stage/buildroot/"
	done < <(components)
	logged rpmbuild -bb "$stage/$name.spec" -D "_topdir $stage/rpmbuild" -D "_rpmdir $output" \
		-D "staged $stage/buildroot" -D "package_version $version" -D "package_release $release" \
		-D "package_epoch $epoch" -D "packager $maintainer" -D "bundled $bundled"
}
