# Held against what others define or implement: the wire tables, and foreign gRPC stacks.

# Every row of the wire tables against the compiled descriptors.
descriptors = custom_target('descriptor-list', input: proto_headers, output: 'descriptors.c',
  command: [files('descriptor-list'), '@OUTPUT@', '@INPUT@'])
contract = executable('contract_test', 'contract_test.c', descriptors,
  dependencies: [proto_headers_dep, proto_link_dep, room_headers['common'], room_link['common']],
  include_directories: include_directories('.'))
test('compat/contract', contract, suite: 'unit', protocol: 'tap', timeout: 60,
  env: {'CONTRACT_DATA': meson.current_source_dir() / 'data', 'PROTO_DIR': meson.project_source_root() / 'proto'})

# The rpc room against gRPC stacks of others, in both directions and over every transport both sides speak.
rpc_peers = []
foreach p : ['rpc_client', 'rpc_server']
  rpc_peers += executable(p, p + '.c', include_directories: include_directories('../lib'),
    dependencies: [room_headers['proto'], room_link['proto'], room_headers['common'], room_headers['config'],
      room_headers['loop'], room_headers['security'], room_headers['rpc'], room_link['rpc'], ext['ssl']])
endforeach
foreach stack : ['grpcio', 'grpcjs']
  foreach role : ['client', 'server']
    foreach transport : ['plain', 'tls', 'tls12', 'static-rsa']
      test('compat/' + stack + '-' + role + '-' + transport, files('foreign'),
        args: [meson.current_build_dir(), stack, role, transport], suite: 'compat', protocol: 'tap', timeout: 120,
        depends: rpc_peers)
    endforeach
  endforeach
endforeach
