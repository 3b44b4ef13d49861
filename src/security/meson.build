room_sources = files(
  'authority.c',
  'certificate.c',
  'chain.c',
  'component.c',
  'context.c',
  'inspect.c',
  'issue.c',
  'pem.c',
  'pem_file.c',
  'permission.c',
  'policy.c',
  'token.c',
)
