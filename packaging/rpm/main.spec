# The start of the spec file for a tree that was built on Debian. build.sh defines the macros and appends one subpackage per component.
%bcond_with spdk
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio
%global _binary_filedigest_algorithm 8
%define _rpmfilename %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm
# Bundled libraries are private: no other package may depend on them.
%global __provides_exclude ^(%{bundled})
%global __requires_exclude ^(%{bundled}|libspdk_|librte_|pkgconfig|/usr/bin/pkg-config)
# For the triggers. A test moves them.
%{!?local_unit_dir: %global local_unit_dir /etc/systemd/system}
%{!?service_state_dir: %global service_state_dir /run/daos-control-plane-rpm}

Name: daos-control-plane
Epoch: %{package_epoch}
Version: %{package_version}
Release: %{package_release}
Summary: DAOS control plane
# rpmbuild requires this tag. The project has no licence.
License: NOASSERTION
Group: System/Management

%description
DAOS control plane.

%install
mkdir -p "%{buildroot}"
cp -a "%{staged}/." "%{buildroot}"
