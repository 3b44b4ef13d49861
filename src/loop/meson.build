room_sources = files(
  'child.c',
  'handles.c',
  'job.c',
  'lookup.c',
  'loop.c',
  'resolve.c',
)
