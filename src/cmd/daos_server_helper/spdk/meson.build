# Finds SPDK, and sets `have_spdk` and the list of dependencies `spdk`.
#
# A plain SPDK comes first: it is rarely on pkg-config's path unless the builder has put it there. Upstream's
# daos-spdk-devel has only daos_spdk.pc, which names its directories but no library.
spdk = []
plain_spdk = dependency('spdk_nvme', method: 'pkg-config', required: get_option('spdk').disabled() ? get_option('spdk') : false)
if plain_spdk.found()
  spdk += plain_spdk
  foreach name : ['spdk_vmd', 'spdk_env_dpdk', 'spdk_syslibs']
    spdk += dependency(name, required: get_option('spdk'))
  endforeach
else
  daos_spdk = dependency('daos_spdk', method: 'pkg-config', required: get_option('spdk'),
    not_found_message: 'The SPDK module needs daos-spdk-devel, or an SPDK in -Dpkg_config_path.')
  spdk += daos_spdk
  if daos_spdk.found()
    # The three that the module calls, and what they need by SPDK's mk/spdk.lib_deps.mk and lib/env_dpdk/env.mk.
    foreach name : ['spdk_nvme', 'spdk_vmd', 'spdk_env_dpdk', 'spdk_dma', 'spdk_json', 'spdk_jsonrpc', 'spdk_keyring',
      'spdk_log', 'spdk_rpc', 'spdk_sock', 'spdk_trace', 'spdk_util', 'rte_bus_pci', 'rte_eal', 'rte_mempool',
      'rte_mempool_ring', 'rte_ring']
      spdk += cc.find_library(name, dirs: daos_spdk.get_variable('libdir'), required: get_option('spdk'))
    endforeach
    spdk += dependency('openssl') # SPDK's libraries call it without naming it
  endif
endif
have_spdk = true
foreach lib : spdk
  have_spdk = have_spdk and lib.found()
endforeach
