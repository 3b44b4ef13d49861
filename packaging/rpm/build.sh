# Builds the RPMs. Sourced by scripts/package, which defines the variables.
# shellcheck shell=bash disable=SC2154

rpm_prefix=/opt/$name
rpm_glibc=2.34
rpm_spdk=26.01 # the version of daos-spdk in DAOS 2.8.0
# These come from the target host: they follow its kernel, drivers, engine or security updates. All others are
# bundled, because EL9 lacks them or has an older version than the build host.
host_libraries='^(ld-linux.*|lib(c|m|pthread|crypto|ssl|gnutls|blkid|mount|uuid|fabric|hwloc|ndctl|spdk_.*|rte_.*))\.so'

# With these, the headers of an RPM name neither the builder's host nor its time.
rpm_reproducible=(-D '_buildhost reproducible' -D 'use_source_date_epoch_as_buildtime 1' -D 'clamp_mtime_to_source_date_epoch 1')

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

# From glibc 2.38 on, strtol and sscanf compile to symbols that EL9 lacks, so check_glibc would fail after the build.
glibc_suits_rpms() { dpkg --compare-versions "$(getconf GNU_LIBC_VERSION | cut -d ' ' -f 2)" lt 2.38; }

check_glibc() {
	local newest
	newest=$(objdump -p "$1" | sed -n 's/.* GLIBC_\([0-9.]*\)$/\1/p' | sort -V | tail -n 1)
	dpkg --compare-versions "$newest" le "$rpm_glibc" ||
		die "${1##*/} needs glibc $newest, but EL9 has $rpm_glibc: build the RPMs on Debian 12"
}

bundle_libraries() {
	local root=$stage/all$rpm_prefix file binaries
	mapfile -t binaries < <(elf_files "$root" | sort)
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
}

# rpm_triggers COMPONENT: prints the triggers on upstream's package with the same service, if there is one.
rpm_triggers() {
	local -A upstream=([server]=daos-server [agent]=daos-client)
	[ -z "${upstream[$1]:-}" ] ||
		sed "s/@COMPONENT@/$1/g; s/@UPSTREAM@/${upstream[$1]}/g" "$top/packaging/rpm/triggers.spec.in"
}

# rpm_subpackage COMPONENT REQUIRED SUMMARY: prints its sections of the spec file.
rpm_subpackage() {
	local package=${1/%dev/devel} required part=$top/packaging/rpm/$1.spec group=System/Management
	[ "$1" != dev ] || group=Development/Libraries
	printf '\n%%package %s\nSummary: DAOS control plane: %s\nGroup: %s\n' "$package" "$3" "$group"
	for required in $2; do
		echo "Requires: $name-$required = %{epoch}:%{version}-%{release}"
	done
	[ ! -e "$part" ] || sed -e "/^@SYSUSERS@$/{r $top/packaging/systemd/sysusers.conf" -e 'd}' "$part" | with_removal_check
	rpm_triggers "$1"
	printf '%%description %s\n%s\nContents: %s.\n\n' "$package" "$description" "$3"
	printf '%%files %s -f %%{lists}/%s.files\n%%defattr(-,root,root)\n' "$package" "$1"
}

rpm_subpackages() {
	local component required summary
	while IFS='|' read -r component required summary _; do
		[ "$component" != spdk ] || printf '\n%%if %%{with spdk}'
		rpm_subpackage "$component" "$required" "$summary"
		[ "$component" != spdk ] || echo %endif
	done < <(components)
}

# Prints the source package and upstream version of each copied library, as a list of RPM capabilities.
bundled_capabilities() {
	# shellcheck disable=SC2016
	cut -f 1 "$stage/all$rpm_prefix/share/doc/bundled/versions" |
		xargs dpkg-query -W -f 'bundled(${source:Package}) = ${source:Upstream-Version}\n' | sort -u | paste -s -d ,
}

build_rpm() {
	local bundled capabilities
	stage_install "$rpm_prefix" lib64 ${spdk:+enabled}
	bundle_libraries
	bundled=$(find "$stage/all" -name '*.so.*' -printf '%f\n' | sort | paste -s -d '|')
	capabilities=$(bundled_capabilities)
	"$top/packaging/rpm/arrange" "$stage" "$stage/buildroot"
	{ cat "$top/packaging/rpm/main.spec" && rpm_subpackages; } >"$stage/$name.spec"
	set_file_times "$stage/buildroot"
	logged rpmbuild -bb "$stage/$name.spec" "${rpm_reproducible[@]}" \
		-D "_topdir $stage/rpmbuild" -D "_rpmdir $output" -D "lists $stage" \
		-D "staged $stage/buildroot" -D "package_version $version" -D "package_release $release" \
		-D "package_epoch $epoch" -D "packager $maintainer" -D "bundled $bundled" \
		-D "libs_dependencies Provides: $capabilities" -D "spdk_version $rpm_spdk" ${spdk:+--with spdk}
}

# Leaves the spec file and its sources beside the source RPM, as OBS takes them.
build_srpm() {
	local spec=$output/$name.spec tarball=raft-$raft_version.tar.gz
	[ -n "$committed" ] || die "a source RPM packs the last commit, so it needs a git clone"
	git -C "$top" archive --prefix "$name-$version/" -o "$output/$name-$version.tar.gz" HEAD
	install -m 0644 "$top/packaging/rpm/rpmlintrc" "$output/$name-rpmlintrc"
	if [ -n "$raft" ]; then
		[[ $(tar -xzOf "$raft" --wildcards '*/configure.ac') == *"[raft], [$raft_version]"* ]] ||
			die "$raft is not the source tarball of libraft $raft_version"
		[ "$raft" -ef "$output/$tarball" ] || install -m 0644 "$raft" "$output/$tarball"
	fi
	{
		printf '%%global %s %s\n' package_epoch "$epoch" package_version "$version" package_release "$release" \
			package_maintainer "$maintainer" raft_version "$raft_version" ${raft:+raft_source "$tarball"}
		echo "%{!?spdk_version: %global spdk_version $rpm_spdk}"
		echo "%bcond_with${spdk:+out} spdk"
		cat "$top/packaging/rpm/source.spec"
		rpm_subpackages
		printf '\n%%changelog\n* %s %s - %s\n- See docs/upgrade.md.\n' \
			"$(LC_ALL=C date -u -d "@$committed" '+%a %b %d %Y')" "$maintainer" "$epoch:$version-$release"
	} >"$spec"
	# The package contains the expanded spec file, so rpmbuild's directories must have the same names in every checkout.
	mkdir -p "$stage/srpm"
	ln -sfn "$output" "$stage/srpm/SOURCES"
	(cd "$stage/srpm" && logged rpmbuild -bs "$spec" "${rpm_reproducible[@]}" \
		-D '_topdir /proc/self/cwd' -D '_sourcedir /proc/self/cwd/SOURCES' -D "_srcrpmdir $output")
}
