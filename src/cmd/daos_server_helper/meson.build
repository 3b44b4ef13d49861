# Root's, with the set-user-id bit, for nobody but the group of daos_server. Where that group does not exist yet only root
# can run it.
program = executable('daos_server_helper', files('guarded.c', 'main.c', 'methods.c'), kwargs: program_kwargs,
  install_mode: ['rwsr-x---', 'root', get_option('helper_group')])
# The same program by the name that is asked for firmware: an administrator who wants none of that removes the link.
install_symlink('daos_firmware_helper', pointing_to: 'daos_server_helper', install_dir: get_option('bindir'))
bin_targets += custom_target('daos_firmware_helper_bin', output: 'daos_firmware_helper.linked', build_by_default: true,
  command: ['sh', '-c', 'mkdir -p "$1" && ln -sfn daos_server_helper "$1/daos_firmware_helper" && touch "$2"', 'sh',
    bin_dir, '@OUTPUT@'])

# The module for SPDK, which the helper loads when it needs it (src/device/module.h). SPDK's libraries find each other
# through the module, so all are linked, used or not, and all their symbols have to be there; what we link statically is
# hidden from them.
subdir('spdk')
if have_spdk
  module = shared_module('daos_helper_spdk-' + daos_version, '../../device/spdk.c', name_prefix: '',
    dependencies: [room_headers['common'], room_headers['pbin'], room_headers['device'], room_link['device'], spdk],
    include_directories: public_include, implicit_include_directories: false,
    link_args: ['-Wl,--no-as-needed', '-Wl,--no-allow-shlib-undefined', '-Wl,--exclude-libs,ALL'],
    install: true, install_dir: helper_module_dir, install_tag: 'spdk')
  bin_targets += custom_target('spdk_bin', output: 'spdk.linked', build_by_default: true,
    command: ['sh', '-c', 'mkdir -p "$1" && ln -f "$2" "$1/" && touch "$3"', 'sh', bin_dir, module, '@OUTPUT@'])
endif
