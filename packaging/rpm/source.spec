# Builds against the system's libraries. `scripts/package srpm` writes the whole spec file: the macros
# package_*, this part, and the subpackages.
#
# `--with bundled_raft` links the libraft of Source1 statically. That is the default on SUSE if there is a Source1.
# `--with spdk` also builds the package with the SPDK module, for the daos-spdk that the macro spdk_version names.
# The macro meson_options has further options of `meson setup`, and check_tests the arguments of `meson test`.
%if 0%{?suse_version} && %{defined raft_source}
%bcond_without bundled_raft
%else
%bcond_with bundled_raft
%endif
%global lists stage
%global _build_id_links alldebug
# A qualification names the build ID of the corrections, so rpm must not derive a new one from the package's version.
%undefine _unique_build_ids
%undefine _unique_debug_names
%global _no_recompute_build_ids 1
%{!?packager: %global packager %{package_maintainer}}
# Upstream's packages have a library of the same name, which ours must not replace.
%global __provides_exclude ^(libdaos_|pkgconfig)
%global __requires_exclude ^(libdaos_|libspdk_|librte_|pkgconfig|/usr/bin/pkg-config)
# Unit tests replace functions with `ld --wrap`, which link-time optimization defeats.
%global _lto_cflags %{nil}
%{!?check_tests: %global check_tests --suite unit --no-suite tools}
%global local_unit_dir /etc/systemd/system
%global service_state_dir /run/daos-control-plane-rpm

Name: daos-control-plane
Epoch: %{package_epoch}
Version: %{package_version}
Release: %{package_release}%{?dist}
Summary: Control plane for the DAOS object store
# rpmbuild requires this tag. The project has no licence.
License: NOASSERTION
Group: System/Management
Source0: %{name}-%{version}.tar.gz
%if %{defined raft_source}
Source1: %{raft_source}
%endif
Source2: %{name}-rpmlintrc

# The default compiler of SLES 15 is gcc 7.
%if 0%{?suse_version} && 0%{?suse_version} < 1600
%global compiler gcc-13
BuildRequires: gcc13
%else
BuildRequires: gcc
%endif
# For the program that daos_agent_guard loads into the kernel.
BuildRequires: clang >= 11
BuildRequires: meson >= 0.63.0
BuildRequires: python3
%if 0%{?suse_version}
BuildRequires: protobuf-c
%else
BuildRequires: protobuf-c-compiler
%endif
# By name: upstream's package of it provides no pkg-config module.
BuildRequires: libfabric-devel >= 1.15
BuildRequires: pkgconfig(blkid) >= 2.36
BuildRequires: pkgconfig(cmocka)
BuildRequires: pkgconfig(hwloc) >= 2.4
BuildRequires: pkgconfig(jansson) >= 2.14
BuildRequires: pkgconfig(libbpf) >= 1.0
BuildRequires: pkgconfig(libcrypto) >= 3.0
BuildRequires: pkgconfig(libmicrohttpd) >= 0.9.72
BuildRequires: pkgconfig(libmnl) >= 1.0.4
BuildRequires: pkgconfig(libndctl) >= 71
BuildRequires: pkgconfig(libnghttp2) >= 1.40
BuildRequires: pkgconfig(libnvme) >= 1.2
BuildRequires: pkgconfig(libpcre2-8) >= 10.34
BuildRequires: pkgconfig(libprotobuf-c) >= 1.3.2
BuildRequires: pkgconfig(liburing) >= 0.7
BuildRequires: pkgconfig(libuv) >= 1.40
BuildRequires: pkgconfig(lmdb) >= 0.9.17
BuildRequires: pkgconfig(mount) >= 2.36
BuildRequires: (pkgconfig(msgpack-c) >= 3.1 or pkgconfig(msgpack) >= 3.1)
BuildRequires: pkgconfig(openssl) >= 3.0
BuildRequires: pkgconfig(uuid) >= 2.36
BuildRequires: pkgconfig(yaml-0.1) >= 0.1.7
BuildRequires: pkgconfig(zlib) >= 1.2.11
%if %{with spdk}
BuildRequires: daos-spdk-devel = %{spdk_version}
%endif
%if %{with bundled_raft}
%global raft_dependency Provides: bundled(raft) = %{raft_version}
BuildRequires: autoconf
BuildRequires: automake
BuildRequires: libtool
BuildRequires: make
BuildRequires: pkgconfig(liblz4)
%else
%global raft_dependency Requires: (raft = %{raft_version} or libraft0 = %{raft_version})
BuildRequires: pkgconfig(raft) = %{raft_version}
%endif
# Loaded at run time, so rpm does not find it.
%global libs_dependencies Requires: libmicrohttpd.so.12()(64bit)

%description
A replacement for the control plane of DAOS 2.8. It installs beside the
packages of DAOS, and runs their engine.

%prep
%setup -q
%if %{with bundled_raft}
mkdir bundled-raft
tar -xf %{SOURCE1} -C bundled-raft --strip-components=1
%endif

%build
export CFLAGS="${CFLAGS:-%{optflags}}" LDFLAGS="${LDFLAGS:-%{?build_ldflags}}" %{?compiler:CC=%{compiler}}
%if %{with bundled_raft}
raft=$PWD/bundled-raft/installed
(
	cd bundled-raft
	autoreconf -i
	./configure --prefix="$raft" --libdir="$raft/lib" --disable-shared --with-pic
	make %{?_smp_mflags} install
)
sed -i 's/-lraft/& -llz4 -luv/' "$raft/lib/pkgconfig/raft.pc"
%endif
meson setup build --prefix /opt/%{name} --libdir lib64 --sysconfdir /etc --buildtype plain -Db_pie=true -Dwerror=false \
	-Dtests=false -Dspdk=%{?with_spdk:enabled}%{!?with_spdk:disabled} \
	${raft:+"--pkg-config-path=$raft/lib/pkgconfig"} %{?meson_options}
ninja -C build %{?_smp_mflags}

%install
rm -rf stage
meson install -C build --no-rebuild --destdir "$PWD/stage/all"
%if %{with bundled_raft}
install -D -m 0644 bundled-raft/LICENSE stage/all/opt/%{name}/share/doc/bundled/raft.LICENSE
%endif
packaging/rpm/arrange stage %{buildroot}

%check
meson setup --reconfigure build -Dtests=true
# Neither the builder's crypto policy nor its load may decide results.
OPENSSL_CONF=/dev/null meson test -C build --print-errorlogs --timeout-multiplier 5 %{check_tests}
