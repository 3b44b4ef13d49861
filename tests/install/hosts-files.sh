# The systems and the apt repositories of hosts.sh, which are kept for the next run. Sourced by it.
# shellcheck shell=bash disable=SC2154

# in_system DIR [OPTION...] COMMAND...: runs the command in that system, with this machine's network.
in_system() {
	systemd-nspawn --quiet --register=no --keep-unit --link-journal=no --console=pipe --machine "d$BASHPID" \
		--setenv DEBIAN_FRONTEND=noninteractive --directory "$@" </dev/null >>"$hosts_dir/log" 2>&1 ||
		die "$(tail -n 20 "$hosts_dir/log")"
}

# derive_system FROM TO PACKAGE...
derive_system() {
	[ ! -d "$2" ] || return 0
	step "${2##*/}"
	rm -rf "$2.new"
	cp -a "$1" "$2.new"
	echo force-unsafe-io >"$2.new/etc/dpkg/dpkg.cfg.d/unsafe-io"
	in_system "$2.new" sh -c "apt-get update && apt-get install -y --no-install-recommends ${*:3} && apt-get clean"
	mv "$2.new" "$2"
}

# make_system SUITE: a host that Ansible can manage. tests/install/run uses the same base.
make_system() {
	local base=${hosts_dir%/*}/base-$1
	if [ ! -d "$base" ]; then
		step "Debian $1"
		rm -rf "$base.new"
		unshare --mount debootstrap --variant=minbase "$1" "$base.new" ${MIRROR:+"$MIRROR"} >>"$hosts_dir/log"
		mv "$base.new" "$base"
	fi
	derive_system "$base" "$hosts_dir/system-$1" systemd-sysv dbus openssh-server python3 sudo jq openssl procps iproute2
}

make_control_system() {
	make_system "$1"
	derive_system "$hosts_dir/system-$1" "$hosts_dir/control-$1" ansible-core
}

# publish NAME: turns the packages in NAME.new into the repository NAME.
publish() (
	cd "$hosts_dir/repositories" || exit
	(cd "$1.new" && dpkg-scanpackages --multiversion . >Packages 2>>"$hosts_dir/log")
	rm -rf "$1"
	mv "$1.new" "$1"
)

# make_packages NAME TREE [OPTION...]
make_packages() {
	step "packages: $1"
	rm -rf "$hosts_dir/repositories/$1.new"
	"$2/scripts/package" --output "$hosts_dir/repositories/$1.new" "${@:3}" deb >>"$hosts_dir/log"
	publish "$1"
}

make_release_packages() {
	local source=$hosts_dir/source-$1 commit
	[ ! -d "$hosts_dir/repositories/$1" ] || return 0
	commit=$(awk -v version="$1" '$1 == version { print $2 }' "$top/tests/releases.txt")
	git -C "$top" cat-file -e "$commit^{tree}" || die "this tree's git history lacks release $1"
	rm -rf "$source"
	git clone --quiet --shared --no-checkout "$top" "$source"
	git -C "$source" checkout --quiet --detach "$commit"
	make_packages "$1" "$source"
	rm -rf "$source"
}

# The time is the release, so that apt also takes a change that is not committed for an upgrade.
make_current_packages() { make_packages current "$top" --release "$(date +%s)"; }

# make_dependencies SUITE: downloads what our packages need from Debian, again whenever they need something else.
# The builder's Debian is a source too, because Debian 13 has renamed a library of Debian 12.
make_dependencies() {
	local repository=$hosts_dir/repositories/debian-$1 needed
	needed=$(sed -n 's/^Depends: //p' "$hosts_dir"/repositories/{"$hosts_release",current}/Packages | sed 's/, /\n/g' |
		grep -v ^daos-control-plane | sort -u | paste -sd ,)
	[ "$(cat "$repository/needed" 2>/dev/null)" != "$needed" ] || return 0
	step "dependencies: $1"
	rm -rf "$repository.new"
	mkdir "$repository.new"
	# shellcheck disable=SC2016 # for the inner shell
	in_system "$hosts_dir/system-$1" --volatile=overlay --bind "$repository.new:/var/cache/apt/archives" sh -ec '
		read -r _ mirror _ </etc/apt/sources.list
		printf "deb $mirror %s main\n" "$1" "$1-backports" >/etc/apt/sources.list.d/builder.list
		printf "Package: libraft0\nPin: release n=bookworm-backports\nPin-Priority: 500\n" >/etc/apt/preferences.d/raft
		apt-get update
		apt-get satisfy -y --download-only --no-install-recommends "$0"' "$needed" "$hosts_suite"
	echo "$needed" >"$repository.new/needed"
	publish "debian-$1"
}
