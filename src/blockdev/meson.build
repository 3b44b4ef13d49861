room_sources = files(
  'claim.c',
  'erase.c',
  'signature.c',
  'users.c',
)
