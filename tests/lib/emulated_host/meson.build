# See README.md. It single-steps an x86-64, and a sanitizer's runtime must be the first library of a process.
emulated_hardware = []
if have_spdk and host_machine.cpu_family() == 'x86_64' and get_option('b_sanitize') == 'none'
  emulated_hardware += shared_module('emulated_hardware', 'bus.c', 'controller.c', 'kernel.c', 'lab.c', name_prefix: '',
    dependencies: [spdk, dependency('threads'), dependency('dl')], link_args: '-Wl,--no-as-needed')
endif
