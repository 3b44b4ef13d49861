#!/usr/bin/env bats
# The scripts on a system whose package manager they do not know, and the definitions of the RPMs. Nothing is compiled.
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

@test "the source RPM has the sources, and requires each library of meson.build with its minimum" {
	command -v rpmbuild >/dev/null || skip "needs rpmbuild"
	git --git-dir "$SOURCE_DIR/.git" rev-parse HEAD || skip "needs a git clone"
	"$SOURCE_DIR/scripts/package" --output . srpm
	rpm --dbpath "$PWD/db" -qp --requires ./*.src.rpm >requires
	sed -nE "s/.*dependency\('([^']+)'.* version: '(>=|=)=?([0-9.]+)'.*/pkgconfig(\1) \2 \3/p" "$SOURCE_DIR/meson.build" >minimums
	grep -x 'pkgconfig(raft) = 0.22.1' minimums
	while read -r minimum; do
		grep -F "$minimum" requires
	done <minimums
	tar -tf daos-control-plane-*.tar.gz --wildcards '*/src/cmd/meson.build'
	rpmspec --parse daos-control-plane.spec >parsed
	run -1 grep -E 'bundled\(|@[A-Z]+@' parsed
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
