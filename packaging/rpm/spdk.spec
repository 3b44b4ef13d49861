# Dependencies of the spdk subpackage. By name: upstream's package does not declare its libraries.
Requires: daos-spdk = %{spdk_version}

