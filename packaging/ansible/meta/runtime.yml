---
requires_ansible: ">=2.14.0"
plugin_routing:
  action:
    certificates: {redirect: daos.control_plane.readable}
    engine_upgrade: {redirect: daos.control_plane.readable}
    engines: {redirect: daos.control_plane.readable}
    health: {redirect: daos.control_plane.readable}
    maintenance: {redirect: daos.control_plane.readable}
    packages: {redirect: daos.control_plane.readable}
    service: {redirect: daos.control_plane.readable}
    switch: {redirect: daos.control_plane.readable}
