---
namespace: daos
name: control_plane
version: 0.12.0
readme: README.md
description: Sets up, changes, upgrades and reboots a DAOS system with this control plane
authors: [The DAOS control plane project]
tags: [storage]
build_ignore: ["*/__pycache__"]
