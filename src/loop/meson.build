room_sources = files(
  'child.c',
  'handles.c',
  'job.c',
  'loop.c',
  'resolve.c',
)
