#!/usr/bin/env bats
# The caches that checkouts share, on a small project with two checkouts, a and b. Each build of its programs adds a line to `builds`.
bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export XDG_CACHE_HOME=$PWD/cache CCACHE_DIR=$PWD/ccache CCACHE_CONFIGPATH=/dev/null
	mkdir -p a/{scripts,include,src/cmd,tests}
	cp "$SOURCE_DIR"/scripts/{build-release,lib.sh} a/scripts/
	printf '%s\n' "project('p', 'c')" "subdir('src/cmd')" >a/meson.build
	printf "option('%s', type: 'string')\n" tests spdk >a/meson_options.txt
	echo '#define STATUS 3' >a/include/status.h
	printf '%s\n' '#include "status.h"' 'int main(void) { return STATUS; }' >a/src/cmd/main.c
	cat >a/src/cmd/meson.build <<-END
		run_command('sh', '-c', 'echo >>$PWD/builds', check: true)
		program = executable('main', 'main.c', c_args: '-I' + meson.project_source_root() / 'include')
		foreach name : ['daos_server', 'daos_engine', 'daos_hwprobe', 'dmg']
		  custom_target(output: name + '.linked', command: ['install', '-D', program, 'bin' / name])
		endforeach
	END
	git -C a init --quiet
	git -C a add .
	git -C a -c user.name=A -c user.email=a@example.com -c commit.gpgsign=false commit --quiet -m release
	echo "1.0 $(git -C a rev-parse HEAD)" >a/tests/releases.txt
	cp -r a b
}

builds() { wc -l <builds; }

# release_status VALUE: checkout b gets another commit for the release.
release_status() {
	echo "#define STATUS $1" >b/include/status.h
	git -C b -c user.name=A -c user.email=a@example.com -c commit.gpgsign=false commit --quiet -m status include
	echo "1.0 $(git -C b rev-parse HEAD)" >b/tests/releases.txt
}

@test "two checkouts that need a release at the same time build it once, and a damaged entry again" {
	a/scripts/build-release 1.0 3>&- &
	b/scripts/build-release 1.0
	wait $!
	[ "$(builds)" = 1 ]
	run -3 a/build-releases/1.0/bin/dmg
	run -3 b/build-releases/1.0/bin/dmg

	truncate -s 0 cache/daos-releases/*/bin/dmg
	rm -r b/build-releases
	b/scripts/build-release 1.0
	run -3 b/build-releases/1.0/bin/dmg
}

@test "another commit gives another entry, and a failed build leaves none" {
	b/scripts/build-release 1.0
	release_status 4
	b/scripts/build-release 1.0
	run -4 b/build-releases/1.0/bin/dmg
	release_status undeclared
	run -1 b/scripts/build-release 1.0
	run -1 b/scripts/build-release 1.0
	[[ $output == *'compilation failed'* && ! -e b/build-releases/1.0/bin ]]
}

@test "a user without a cache directory can build" {
	env -u CCACHE_DIR HOME=/dev/null XDG_CACHE_HOME= a/scripts/build-release 1.0
	run -3 a/build-releases/1.0/bin/dmg
}

build() { bash -ec ". $1/scripts/lib.sh; build_tree"; }

@test "a second checkout gets its objects from ccache, but not after a change of its own header" {
	command -v ccache >/dev/null || skip "needs ccache"
	unset CC # meson would not add ccache
	touch -d yesterday {a,b}/{include/status.h,src/cmd/main.c} # ccache distrusts a file of this second
	build a
	CCACHE_STATSLOG=$PWD/results build b
	grep -A 1 main.c results | grep direct_cache_hit
	echo '#define STATUS 4' >b/include/status.h
	build b
	run -4 b/build/src/cmd/main
}
