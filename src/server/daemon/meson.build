room_sources = files(
  'fallback.c',
  'handover.c',
  'live.c',
  'modules.c',
  'reexec.c',
  'reexec_check.c',
  'reexec_exec.c',
  'reexec_socket.c',
  'reexec_steps.c',
  'resume.c',
  'server.c',
  'warmup.c',
)
