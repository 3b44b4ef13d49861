room_sources = files(
  'page.c',
  'prometheus.c',
  'reader.c',
  'region.c',
  'writer.c',
)
