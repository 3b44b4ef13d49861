# Shared by the scripts in this directory: messages, privileges, package set-up. Sourced, not run.
# shellcheck shell=bash

top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)

say() { printf '%s\n' "$*"; }
step() { current_step=$*; printf '== %s\n' "$*"; }
die() {
	printf 'ERROR: %s%s\n' "${current_step:+$current_step: }" "$*" >&2
	exit 1
}

# Runs a command as root: directly, or through sudo. Only package installation needs it.
as_root() {
	as_root_check "$@"
	if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

as_root_check() {
	[ "$(id -u)" = 0 ] || command -v sudo >/dev/null ||
		die "root is needed for: $* (run it as root once, then start this script again)"
}

# Prints the distribution's package manager, if these scripts know its package names. Others may be installed beside it.
find_package_manager() (
	local ID='' ID_LIKE='' VERSION_ID='' manager
	[ ! -r /etc/os-release ] || . /etc/os-release
	case "$ID $ID_LIKE:$VERSION_ID" in
	*debian* | *ubuntu*) manager=apt-get ;;
	*suse*:15*) manager=zypper ;;
	*rhel* | *fedora*) manager=dnf ;;
	*) exit 0 ;;
	esac
	! command -v $manager >/dev/null || echo $manager
)

package_manager=$(find_package_manager)
# SUSE 15 has gcc 7 and Python 3.6 under the plain names.
compiler=gcc python=python3
[ "$package_manager" != zypper ] || compiler=gcc-13 python=python3.11

build_packages=(
	gcc meson ninja-build pkg-config libc6-dev libnghttp2-dev libssl-dev libuv1-dev libprotobuf-c-dev
	protobuf-c-compiler libyaml-dev libjansson-dev libmount-dev libblkid-dev uuid-dev libhwloc-dev
	libfabric-dev libmicrohttpd-dev libcmocka-dev libraft-dev liblmdb-dev liburing-dev libmnl-dev
	libndctl-dev libnvme-dev libjson-c-dev libpcre2-dev zlib1g-dev openssl python3 clang libbpf-dev
)
# The package of msgpack-c was renamed after Debian 12.
if grep -qs '^VERSION_CODENAME=bookworm' /etc/os-release; then
	build_packages+=(libmsgpack-dev)
else
	build_packages+=(libmsgpack-c-dev)
fi
# scripts/test adds the large tools that only some tests need.
test_packages=(
	bats clustershell git jq logrotate python3-grpcio python3-protobuf python3-yaml protobuf-compiler iproute2
	e2fsprogs util-linux procps libfaketime
)
fuzz_packages=(iproute2 clang libclang-rt-dev llvm)
# The only libraft that the code is written for: cowsql's, not DAOS's. Debian 13 has it; Debian 12 in backports only.
raft_version=0.22.1
# Its source, for a Debian that does not have it. The checksum is that of Debian's copy.
raft_sha256=7e45b6f24f3671c9bfd5b146814493f87cb2e560712bd469c1f5969a4b94291a
raft_sources=(
	http://{deb,archive}.debian.org/debian/pool/main/r/raft/raft_$raft_version.orig.tar.gz
	"https://github.com/cowsql/raft/archive/refs/tags/v$raft_version.tar.gz"
)
raft_prefix=$top/build-tools/raft
backports_list=/etc/apt/sources.list.d/daos-backports.sources

installed() { dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null | grep -qx installed; }

installed_raft() { dpkg-query -W -f '${Version}' libraft-dev 2>/dev/null || true; }
offered_raft() { apt-cache madison libraft-dev | awk -v wanted="$raft_version-" 'index($3, wanted) == 1 && !n++ { print $3 }'; }

# Adds the backports suite of the mirror this machine already uses, with the same signing key.
enable_backports() {
	local codename site keyring list=$backports_list
	codename=$(. /etc/os-release && echo "$VERSION_CODENAME")
	[ "$codename" = bookworm ] || return 1
	[ -e "$list" ] && return 0
	apt-get indextargets --format '$(CODENAME)' 'Created-By: Packages' 2>/dev/null |
		grep -qx "$codename-backports" && return 0
	# apt expands $(…) in the format, not the shell
	# shellcheck disable=SC2016
	read -r site keyring <<<"$(apt-get indextargets --format '$(REPO_URI) $(SIGNED_BY)' \
		'Created-By: Packages' "Codename: $codename" 'Component: main' 2>/dev/null | head -n 1)"
	case ${keyring:-} in
	/*) ;;
	*) keyring=/usr/share/keyrings/debian-archive-keyring.gpg ;; # apt does not tell on this release
	esac
	[ -n "${site:-}" ] || return 1
	say "libraft-dev $raft_version is in $codename-backports: adding that suite of the machine's own mirror ($list)"
	{
		echo "Types: deb"
		echo "URIs: $site"
		echo "Suites: $codename-backports"
		echo "Components: main"
		echo "Signed-By: $keyring"
	} | as_root tee "$list" >/dev/null
	apt_update
}

# install_packages NAME…: installs what is missing; does nothing, and needs no root, when all is there. The names are Debian's.
install_packages() {
	if [ "$package_manager" = apt-get ]; then
		install_with_apt "$@"
	else
		install_without_apt "$@"
	fi
}

# is_present PROBE: see packages.txt.
is_present() {
	local name names
	IFS=, read -r -a names <<<"${1#*:}"
	for name in "${names[@]}"; do
		case ${1%%:*}:$name in
		sh:gcc) [ -n "${CC:-}" ] || command -v "$compiler" ;;
		sh:*) PATH=$PATH:/usr/sbin:/sbin command -v "$name" ;;
		pc:raft) pkg-config --exact-version "$raft_version" raft ;;
		pc:libfabric) pkg-config --exists libfabric || [ -e /usr/include/rdma/fabric.h ] ;;
		pc:openssl) pkg-config --atleast-version 3 openssl ;;
		pc:*) pkg-config --exists "$name" ;;
		py:*) PATH=/usr/bin:$PATH "$python" -c "import $name" ;;
		file:*) compgen -G "$name" ;;
		esac >/dev/null 2>&1 && return 0
	done
	return 1
}

describe_probe() {
	case $1 in
	sh:gcc) echo "the command $compiler" ;;
	sh:*) echo "the command ${1#*:}" ;;
	pc:raft) echo "the pkg-config module raft, version $raft_version of github.com/cowsql/raft" ;;
	pc:openssl) echo "the pkg-config module openssl, version 3" ;;
	pc:*) echo "the pkg-config module ${1##*[:,]}" ;;
	py:*) echo "the Python module ${1#*:}" ;;
	file:*) echo "the file ${1##*/}" ;;
	esac
}

# list_missing NAME…: prints a line for each Debian package whose contents are missing: this system's package, and what it brings.
list_missing() {
	local p probe el suse
	for p in "$@"; do
		read -r _ probe el suse < <(grep "^$p " "$top/scripts/packages.txt" || echo "$p sh:$p $p $p")
		is_present "$probe" || case $package_manager in
		dnf) echo "$el ($(describe_probe "$probe"))" ;;
		zypper) echo "$suse ($(describe_probe "$probe"))" ;;
		*) describe_probe "$probe" ;;
		esac
	done | sort -u
}

install_without_apt() {
	local missing command hint log
	mapfile -t missing < <(list_missing "$@")
	[ ${#missing[@]} != 0 ] || return 0
	# Both skip a name that no repository has, so that one run installs all the others.
	case $package_manager in
	dnf)
		command=(dnf install -y --setopt=install_weak_deps=False --setopt=strict=0)
		hint="Enable the repositories CRB and EPEL"
		;;
	zypper)
		command=(zypper --non-interactive --ignore-unknown install --no-recommends)
		hint="On SLES, enable the modules Development Tools, Python 3 and Package Hub"
		;;
	*) die "this script installs packages only on Debian, EL and SUSE 15. Install by hand:$(printf '\n  %s' "${missing[@]}")" ;;
	esac
	command+=("${missing[@]%% *}")
	say "installing: ${missing[*]%% *}"
	as_root_check "${command[@]}"
	log=$(as_root "${command[@]}" 2>&1) || true # what counts is what is still missing
	mapfile -t missing < <(list_missing "$@")
	[ ${#missing[@]} != 0 ] || return 0
	tail -n 15 <<<"$log" >&2
	die "still missing after $package_manager ran:$(printf '\n  %s' "${missing[@]}")
$hint. Build from source what no repository has (docs/install.md)."
}

install_with_apt() {
	local p missing=() raft=no
	for p in "$@"; do
		if [ "$p" = libraft-dev ]; then
			[[ $(installed_raft) = "$raft_version"-* ]] || use_own_raft || raft=yes
		elif [ "$p" = npm ] || [ "$p" = nodejs ]; then
			# another distribution of node brings its own npm
			command -v "${p/nodejs/node}" >/dev/null || missing+=("$p")
		else
			installed "$p" || missing+=("$p")
		fi
	done
	[ ${#missing[@]} = 0 ] && [ $raft = no ] && return 0
	say "installing: ${missing[*]} $([ $raft = yes ] && echo libraft-dev)"
	apt_update
	[ ${#missing[@]} = 0 ] || apt_install "${missing[@]}"
	[ $raft = no ] || install_raft
}

# A suite that Debian has archived fails every update, so the one that enable_backports added is then taken out.
apt_update() {
	as_root apt-get update -q >/dev/null && return 0
	if [ -e "$backports_list" ]; then
		as_root mv "$backports_list" "$backports_list.disabled"
		as_root apt-get update -q >/dev/null && say "the backports suite is not available; disabled $backports_list" && return 0
		as_root mv "$backports_list.disabled" "$backports_list"
	fi
	die "apt-get update failed: is a Debian mirror configured and reachable?"
}

apt_install() {
	local log
	log=$(as_root env DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 install -q -y \
		--no-install-recommends "$@" 2>&1) && return 0
	tail -n 15 <<<"$log" >&2
	die "apt-get could not install: $*"
}

# A newer libraft that is installed stays: other programs may need it.
install_raft() {
	local version=
	if dpkg --compare-versions "$(installed_raft)" lt "$raft_version"; then
		[ -n "$(offered_raft)" ] || enable_backports || true
		version=$(offered_raft)
	fi
	if [ -n "$version" ]; then
		apt_install "libraft-dev=$version" "libraft0=$version"
	else
		build_raft
	fi
}

# fetch_raft FILE: with apt's proxy settings. FILE is an absolute path.
fetch_raft() {
	local url
	for url in "${raft_sources[@]}"; do
		/usr/lib/apt/apt-helper download-file "$url" "$1" "SHA256:$raft_sha256" >/dev/null 2>&1 && return 0
		rm -f "$1" "$1.FAILED"
	done
	die "cannot download libraft $raft_version. Save its source, with the SHA-256 $raft_sha256, as $1. Tried:$(printf '\n  %s' "${raft_sources[@]}")"
}

# A static library, so that the programs run without it.
build_raft() {
	local tarball=$raft_prefix-$raft_version.tar.gz source=$raft_prefix-source log
	say "apt cannot install libraft $raft_version: building it in $raft_prefix"
	install_with_apt autoconf automake libtool make liblz4-dev
	rm -rf "$source"
	mkdir -p "$source"
	sha256sum --status -c 2>/dev/null <<<"$raft_sha256  $tarball" || fetch_raft "$tarball"
	tar -xzf "$tarball" -C "$source" --strip-components 1
	log=$(exec 2>&1 && cd "$source" && autoreconf -i &&
		./configure --prefix="$raft_prefix" --disable-shared --with-pic CPPFLAGS="${CPPFLAGS:-} -fdebug-prefix-map=$source=raft" &&
		sed -i 's|-lraft|${libdir}/libraft.a -llz4 -luv|' raft.pc && make -j "$(nproc)" install) ||
		die "cannot build libraft: $(tail -n 15 <<<"$log")"
	rm -rf "$source"
	use_own_raft
}

use_own_raft() {
	[ -e "$raft_prefix/lib/pkgconfig/raft.pc" ] &&
		export PKG_CONFIG_PATH=$raft_prefix/lib/pkgconfig${PKG_CONFIG_PATH:+:$PKG_CONFIG_PATH}
}

# unpack_prometheus: puts the programs of Debian's package into build-tools/bin, unless they are on the PATH. Installing the
# package would enable and start a service.
unpack_prometheus() (
	local bin=$top/build-tools/bin scratch
	PATH=$PATH:$bin
	command -v prometheus >/dev/null && command -v promtool >/dev/null && exit 0
	[ "$package_manager" = apt-get ] || die "this is not a Debian machine; install by hand: prometheus promtool"
	scratch=$(mktemp -d)
	trap 'rm -rf "$scratch"' EXIT
	cd "$scratch" || exit
	# Missing or outdated package lists make the download fail.
	if ! apt-get download -q prometheus >/dev/null 2>&1; then
		apt_update
		apt-get download -q prometheus >/dev/null || die "apt-get could not download: prometheus"
	fi
	dpkg-deb -x prometheus_*.deb root
	# promtool is a package of its own after Debian 12.
	if [ ! -e root/usr/bin/promtool ]; then
		apt-get download -q promtool >/dev/null || die "apt-get could not download: promtool"
		dpkg-deb -x promtool_*.deb root
	fi
	install -D -t "$bin" root/usr/bin/{prometheus,promtool}
)

# use_system_python: makes python3 the interpreter that install_packages installed. The wrapper of a version manager on the
# PATH can take eight times as long to start, and the tests start thousands.
use_system_python() {
	[ -x "/usr/bin/$python" ] || return 0
	mkdir -p "$top/build-tools/python"
	ln -sf "/usr/bin/$python" "$top/build-tools/python/python3"
	PATH=$top/build-tools/python:$PATH
}

# use_newer_jq: the tests start jq thousands of times, and version 1.6 (Debian 12) takes ten times as long to start as later
# ones. They pass with either, so a machine without micromamba only takes longer.
use_newer_jq() {
	local dir=$top/build-tools/jq
	[ "$(jq --version)" = jq-1.6 ] || return 0
	if [ ! -x "$dir/bin/jq" ] && command -v micromamba >/dev/null; then
		timeout 120 micromamba create -q -y -p "$dir" -c conda-forge 'jq>=1.7' || say "no newer jq; using Debian's"
	fi
	PATH=$dir/bin:$PATH
}

# is_own_dir PATH: whether this user owns it or can create it. Under sudo -E, the home directory is another user's.
is_own_dir() {
	local existing=$1
	until [ -e "$existing" ]; do existing=$(dirname "$existing"); done
	[[ $1 == /* && -d $existing && -O $existing && -w $existing ]]
}

# cache_dir NAME: creates and prints a directory that all checkouts of this user share, or else one in this tree.
cache_dir() {
	local dir=${XDG_CACHE_HOME:-${HOME:-}/.cache}/$1
	is_own_dir "$dir" || dir=$top/build-tools/cache/$1
	mkdir -p "$dir" && echo "$dir"
}

# with_ccache COMMAND…: meson uses ccache wherever it is installed. With these settings, checkouts at different paths share objects.
with_ccache() (
	if command -v ccache >/dev/null; then
		CCACHE_BASEDIR=$(realpath "$top")
		# Without its depend mode, ccache preprocesses each file that it lacks twice, which adds a third to a first build.
		export CCACHE_BASEDIR CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
		[ -n "${CCACHE_DIR:-}" ] || is_own_dir "$(ccache --get-config cache_dir)" || export CCACHE_DISABLE=1
	fi
	"$@"
)

# configure_tree DIR [MESON OPTION…]
configure_tree() {
	local log=$1-build.log
	[ "$compiler" = gcc ] || local -x CC=${CC:-$compiler}
	# Only Debian's compilers are known to build without a warning.
	[ "$package_manager" = apt-get ] || set -- "$@" -Dwerror=false
	(cd "$top" && with_ccache meson setup "$@") >"$log" 2>&1 || {
		tail -n 20 "$log" >&2
		die "meson could not configure $1"
	}
	rm -f "$log"
}

# compile_tree DIR [TARGET…]
compile_tree() {
	local log=$1-build.log
	with_ccache ninja -C "$@" >"$log" 2>&1 || {
		grep -E -A 12 'FAILED|error' "$log" | head -n 60 >&2
		die "compilation failed (whole output: $log)"
	}
	rm -f "$log"
}

# build_tree [DIR [MESON OPTION…]]: configures once, compiles; the programs are in DIR/bin.
build_tree() {
	local dir=${1:-$top/build}
	shift || true
	[ -e "$dir/build.ninja" ] || configure_tree "$dir" "$@"
	compile_tree "$dir"
}

report_counts() {
	echo "$passed passed, $failed failed, $skipped skipped"
	[ "$failed" = 0 ]
}
