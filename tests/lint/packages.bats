#!/usr/bin/env bats
# The scripts on a system whose package manager they do not know, and the definitions of the RPMs. The product is not compiled.
bats_require_minimum_version 1.5.0

setup() { cd "$BATS_TEST_TMPDIR" || return; }

# hide_commands NAME...: fills bin/ with all other commands. No package manager is among them.
hide_commands() {
	mkdir bin
	ln -s /usr/bin/* bin
	(cd bin && rm -f dpkg* apt* dnf* zypper "$@")
}

@test "without a known package manager, the build names what is missing, and goes on if nothing is" {
	cp -r "$SOURCE_DIR/scripts" .
	hide_commands meson ninja
	mkdir no-modules
	run -1 env PATH="$PWD/bin" PKG_CONFIG_LIBDIR="$PWD/no-modules" scripts/build
	[[ $output == *'the command meson'* && $output == *'the pkg-config module libuv'* && $output != *-dev* ]]

	install /dev/stdin bin/meson <<<'#!/bin/sh'
	install /dev/stdin bin/ninja <<<$'#!/bin/sh\n: >compiled'
	run -0 env PATH="$PWD/bin" scripts/build
	[ -e compiled ]
}

@test "scripts/packages.txt finds each package that the tests have installed" {
	command -v dpkg-query >/dev/null || skip "needs Debian"
	hide_commands
	# shellcheck disable=SC2016
	run -0 bash -ec '. "$SOURCE_DIR/scripts/lib.sh"
		for p in "${build_packages[@]}" "${test_packages[@]}"; do ! installed "$p" || have+=("$p"); done
		PATH=$PWD/bin list_missing "${have[@]}"'
	[ -z "$output" ]
}

@test "libfabric is found without its pkg-config file, as upstream's package installs it" {
	[ -e /usr/include/rdma/fabric.h ] || skip "needs the system's libfabric"
	mkdir modules
	for dir in $(pkg-config --variable pc_path pkg-config | tr : ' '); do
		[ ! -d "$dir" ] || find "$dir" -name '*.pc' ! -name libfabric.pc -exec ln -sf -t modules {} +
	done
	export PKG_CONFIG_LIBDIR=$PWD/modules PKG_CONFIG_PATH=
	run -1 pkg-config --exists libfabric
	# shellcheck disable=SC2016
	bash -ec '. "$SOURCE_DIR/scripts/lib.sh" && is_present pc:libfabric'
	sed '/^ext = {/,$d' "$SOURCE_DIR/meson.build" >meson.build
	cp "$SOURCE_DIR/meson_options.txt" .
	echo "assert(fabric.partial_dependency(compile_args: true).found())" >>meson.build
	meson setup build
}

# choose_raft INSTALLED VERSION...: runs install_raft where apt offers those versions, and the backports add $BACKPORT.
choose_raft() (
	# shellcheck source=/dev/null
	. "$SOURCE_DIR/scripts/lib.sh"
	# shellcheck disable=SC2034,SC2317 # install_raft uses them
	{
		have=$1 offered=("${@:2}")
		dpkg-query() { printf %s "$have"; }
		apt-cache() { printf ' libraft-dev | %s | mirror\n' "${offered[@]}"; }
		enable_backports() { [ -n "${BACKPORT:-}" ] && offered+=("$BACKPORT"); }
		apt_install() { echo "$*"; }
		build_raft() { echo source; }
	}
	install_raft
)

@test "libraft comes from apt where it has the right version, and otherwise from a source with the right checksum" {
	command -v dpkg-query >/dev/null || skip "needs Debian"
	[ "$(choose_raft '' 0.23.0-1 0.22.1-2)" = 'libraft-dev=0.22.1-2 libraft0=0.22.1-2' ]
	[ "$(BACKPORT=0.22.1-1~bpo choose_raft 0.15.0-1 0.15.0-1)" = 'libraft-dev=0.22.1-1~bpo libraft0=0.22.1-1~bpo' ]
	[ "$(choose_raft '' 0.15.0-1)" = source ]
	[ "$(choose_raft '' 0.23.0-1)" = source ]
	[ "$(choose_raft 0.23.0-1 0.23.0-1 0.22.1-2)" = source ] # other programs may need the newer one

	echo right >right
	echo wrong >wrong
	# shellcheck disable=SC2016
	fetch='. "$SOURCE_DIR/scripts/lib.sh"; raft_sha256=$(sha256sum <right | cut -c 1-64) raft_sources=("${@/#/copy:$PWD/}"); fetch_raft "$PWD/got"'
	run -1 bash -ec "$fetch" - missing wrong
	[ ! -e got ]
	bash -ec "$fetch" - missing wrong right
	cmp right got
}

@test "the source RPM has the sources and their commit, and requires each library of meson.build with its minimum" {
	command -v rpmbuild >/dev/null || skip "needs rpmbuild"
	git --git-dir "$SOURCE_DIR/.git" rev-parse HEAD || skip "needs a git clone"
	"$SOURCE_DIR/scripts/package" --output . srpm
	rpm --dbpath "$PWD/db" -qp --requires ./*.src.rpm >requires
	sed -nE "s/.*dependency\('([^']+)'.* version: '(>=|=)=?([0-9.]+)'.*/pkgconfig(\1) \2 \3/p" "$SOURCE_DIR/meson.build" >minimums
	grep -x 'pkgconfig(raft) = 0.22.1' minimums
	sed -i 's/pkgconfig(libfabric)/libfabric-devel/' minimums # upstream's provides no module
	while read -r minimum; do
		grep -F "$minimum" requires
	done <minimums
	tar -tf daos-control-plane-*.tar.gz --wildcards '*/src/cmd/meson.build'
	tar -xf daos-control-plane-*.tar.gz --strip-components 1 --wildcards '*/scripts/source-commit'
	[ "$(scripts/source-commit '%H %ct')" = "$(git --git-dir "$SOURCE_DIR/.git" log -1 --format='%H %ct')" ]
	rpmspec --parse daos-control-plane.spec >parsed
	run -1 grep -E 'bundled\(|@[A-Z]+@' parsed
}

# default_formats MANAGER GLIBC: prints what scripts/package builds on such a system.
default_formats() {
	rm -f built
	MANAGER=$1 GLIBC=$2 scripts/package --maintainer 'A <a@example.com>' >&2 && xargs <built
}

@test "without arguments, scripts/package builds the formats that the system can build" {
	command -v dpkg >/dev/null || skip "needs Debian"
	cp -r "$SOURCE_DIR"/{scripts,packaging,meson.build} .
	cat >>packaging/rpm/build.sh <<-'END'
		package_manager=$MANAGER
		getconf() { echo "glibc $GLIBC"; }
		install_packages() { :; }
		build_deb() { echo "$format" >>built && touch "$output/p-$version-$release.${format/srpm/src.rpm}"; }
		build_rpm() { build_deb; }
		build_srpm() { build_deb; }
	END
	[ "$(default_formats apt-get 2.36)" = 'deb rpm' ]
	[ "$(default_formats apt-get 2.41)" = deb ]
	[ "$(default_formats dnf 2.34)" = srpm ]
}

@test "the RPMs built on Debian name each copied library by its source package" {
	command -v dpkg-query >/dev/null || skip "needs Debian"
	# shellcheck disable=SC2034
	local name=daos-control-plane stage=$PWD
	# shellcheck source=/dev/null
	. "$SOURCE_DIR/packaging/rpm/build.sh"
	dpkg-query -W libnghttp2-14 libprotobuf-c1 | install -D /dev/stdin "all/opt/$name/share/doc/bundled/versions"
	[ "$(bundled_capabilities)" = "$(printf 'bundled(nghttp2) = %s,bundled(protobuf-c) = %s' \
		"$(pkg-config --modversion libnghttp2)" "$(pkg-config --modversion libprotobuf-c)")" ]
}

@test "only a source RPM that is built with SPDK needs it and has its package" {
	command -v rpmbuild >/dev/null || skip "needs rpmbuild"
	git --git-dir "$SOURCE_DIR/.git" rev-parse HEAD || skip "needs a git clone"
	"$SOURCE_DIR/scripts/package" --output . srpm
	rpmspec --parse daos-control-plane.spec >without
	grep -e -Dspdk=disabled without
	run -1 grep -E '^%package spdk|Requires.*spdk' without

	rpmspec --parse -D '_with_spdk 1' -D 'spdk_version 26.05' daos-control-plane.spec >with
	grep -e -Dspdk=enabled with
	grep -x 'BuildRequires: daos-spdk-devel = 26.05' with
	grep -x 'Requires: daos-spdk = 26.05' with

	"$SOURCE_DIR/scripts/package" --output . --spdk srpm
	rpmspec --parse daos-control-plane.spec | grep -x '%package spdk'
}

# find_spdk OPTION: configures the search for SPDK alone, with only the pkg-config files in modules/.
find_spdk() {
	cp -r "$SOURCE_DIR"/{meson_options.txt,src/cmd/daos_server_helper/spdk} .
	cat >meson.build <<-'END'
		project('search', 'c')
		cc = meson.get_compiler('c')
		subdir('spdk')
		if have_spdk
		  shared_module('with_spdk', 'empty.c', dependencies: spdk)
		endif
	END
	rm -rf build
	PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=$PWD/modules meson setup build -Dspdk="$1"
}

# add_module NAME LINE...
add_module() { printf '%s\n' "Name: $1" Description: 'Version: 1.0.0' "${@:2}" >"modules/$1.pc"; }

@test "the build finds upstream's daos-spdk-devel, and prefers a plain SPDK" {
	mkdir modules daos_srv
	: >empty.c
	run -1 find_spdk enabled
	[[ $output == *daos_spdk* ]]

	# As upstream's utils/scripts/create_spdk_pkgconfig.sh writes it: directories, but no library.
	add_module daos_spdk "libdir=$PWD/daos_srv" "Libs: -L$PWD/daos_srv"
	add_module openssl
	cc -shared empty.c -o empty.so
	for name in spdk_{nvme,vmd,env_dpdk,dma,json,jsonrpc,keyring,log,rpc,sock,trace,util} rte_{bus_pci,eal,mempool,mempool_ring,ring}; do
		cp empty.so "daos_srv/lib$name.so"
	done
	find_spdk auto
	grep -q daos_srv/libspdk_nvme.so build/build.ninja
	find_spdk disabled
	run -1 grep with_spdk build/build.ninja

	for name in spdk_{nvme,vmd,env_dpdk,syslibs}; do
		add_module "$name" "Cflags: -Dplain_$name"
	done
	find_spdk enabled
	grep -q plain_spdk_vmd build/build.ninja
	run -1 grep daos_srv build/build.ninja
}

@test "dpkg and rpm sort each release, and this version, after the one before" {
	command -v rpmbuild >/dev/null && command -v dpkg >/dev/null || skip "needs dpkg and rpmbuild"
	mapfile -t versions < <({
		awk '/^[0-9]/ { print $1 }' "$SOURCE_DIR/tests/releases.txt"
		sed -n "s/^  version: '\(.*\)',$/\1/p" "$SOURCE_DIR/meson.build"
	} | uniq)
	[ ${#versions[@]} -ge 10 ]
	for ((i = 1; i < ${#versions[@]}; i++)); do
		# The earlier release has the later commit, so only the release's number can decide.
		earlier=1:${versions[i - 1]}+git20990101000000.fffffff-1 later=1:${versions[i]}+git20270101000000.0000000-1
		dpkg --compare-versions "$earlier" lt "$later"
		[ "$(rpm --eval "%[v\"$earlier\" < v\"$later\"]")" = 1 ]
	done
}

@test "two clones give the same source RPM" {
	command -v rpmbuild >/dev/null || skip "needs rpmbuild"
	git --git-dir "$SOURCE_DIR/.git" rev-parse HEAD || skip "needs a git clone"
	for clone in one another; do
		git clone --quiet --shared --no-checkout "$SOURCE_DIR/.git" "$clone"
		cp -r "$SOURCE_DIR"/{meson.build,packaging,scripts} "$clone"
		"$clone/scripts/package" srpm
		umask 077
	done
	cmp {one,another}/build-package/packages/*.src.rpm
}
