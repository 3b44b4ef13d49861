room_sources = files(
  'page.c',
  'prometheus.c',
  'reader.c',
  'region.c',
  'writer.c',
)
# sqrt() becomes an instruction, so that the programs need not load libm.
room_args = ['-fno-math-errno']
