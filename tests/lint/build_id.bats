#!/usr/bin/env bats
# A site's qualification names the build ID of the corrections, so that ID may change only with their machine code.
bats_require_minimum_version 1.5.0

# copy_tree DIR: the sources that configuring needs.
copy_tree() {
	mkdir "$1"
	cp -r "$SOURCE_DIR"/{meson.build,meson_options.txt,README.md,CHANGELOG.md,docs,include,packaging,proto,scripts,src} "$1"
}

# build_id DIR: builds the library there, and prints its build ID.
build_id() {
	local library=src/corrections/daos_server_corrections.so
	[ -e "$1/build" ] || meson setup "$1/build" "$1" -Dtests=false -Dspdk=disabled -Dwerror=false >&2 || return
	CCACHE_DISABLE=1 ninja -C "$1/build" "$library" >&2 || return
	readelf --notes "$1/build/$library" | grep 'Build ID'
}

setup_file() {
	cd "$BATS_FILE_TMPDIR" || return
	export PKG_CONFIG_PATH=$SOURCE_DIR/build-tools/raft/lib/pkgconfig${PKG_CONFIG_PATH:+:$PKG_CONFIG_PATH}
	copy_tree this
	copy_tree next-release
	build_id this >id
}

setup() { cd "$BATS_FILE_TMPDIR" || return; }

@test "another directory, version, comment or function of the server keeps the build ID" {
	sed -i "s/^  version: '.*'/  version: '99.0.0'/" next-release/meson.build
	sed -i '1i /* This moves every line. */' next-release/src/corrections/*.[ch]
	echo 'struct only_for_the_server { int member; };' >>next-release/src/common/corrections_file.h
	echo 'const char *only_for_the_server(void); const char *only_for_the_server(void) { return "text"; }' \
		>>next-release/src/common/corrections_file.c
	build_id next-release >next-id
	cmp id next-id
}

@test "a new release of the engine, another verdict and a row without wrappers keep the build ID" {
	local table=src/common/engine_releases.tsv
	awk -F '\t' -v OFS='\t' '/^#/ { print; next }
		$1 == "zeroed-byte" { $(NF - 2) = "fixed" }
		{ $(NF - 2) = $(NF - 2) OFS ($1 == "id" ? "2.8.99" : $1 == "tag" ? "v2.8.99" : $(NF - 2)); print }
		$1 == "stale-reads" { $1 = "a-new-defect"; print }' "this/$table" >"next-release/$table"
	build_id next-release >next-id
	grep -q '"2.8.99"' next-release/build/src/common/engine_table.h
	grep -q DEFECT_A_NEW_DEFECT next-release/build/src/common/engine_defect_ids.h
	cmp id next-id
}

@test "a changed wrapper changes the build ID" {
	sed -i 's/"drpc_listen"/"drpc_listez"/' this/src/corrections/library.c
	build_id this >changed-id
	run -1 cmp id changed-id
}
