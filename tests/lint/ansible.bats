#!/usr/bin/env bats
# The Ansible collection builds, and passes the syntax check and ansible-lint, without a network. tests/install/ansible runs it.

# The tools write beside the collection and into the home directory, so they get copies.
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	unset "${!ANSIBLE_@}"
	export HOME=$PWD XDG_CACHE_HOME=$PWD/cache LC_ALL=C.UTF-8 ANSIBLE_COLLECTIONS_PATH=$PWD/collections
	cp -r "$SOURCE_DIR/packaging/ansible" source
}

# Ansible refuses descriptors that do not block.
piped() (
	set -o pipefail
	"$@" </dev/null 2>&1 | cat
)

@test "the archive has the project's version, and its playbooks pass the syntax check" {
	version=$(sed -n "s/^  version: '\(.*\)',$/\1/p" "$SOURCE_DIR/meson.build")
	piped ansible-galaxy collection build source
	piped ansible-galaxy collection install --offline "daos-control_plane-$version.tar.gz"
	playbooks=(source/playbooks/*.yml)
	mapfile -t names < <(basename -s .yml "${playbooks[@]}")
	piped ansible-playbook --inventory localhost, --syntax-check "${names[@]/#/daos.control_plane.}"
}

@test "ansible-lint finds nothing" {
	mkdir -p collections/ansible_collections/daos # offline, it does not install the collection itself
	mv source collections/ansible_collections/daos/control_plane
	cd collections/ansible_collections/daos/control_plane
	piped ansible-lint --offline --strict --nocolor
}
