room_sources = files(
  'certificate.c',
  'chain.c',
  'component.c',
  'context.c',
  'pem.c',
  'permission.c',
  'policy.c',
  'token.c',
)
