room_sources = files(
  'complete.c',
  'error.c',
  'help.c',
  'json.c',
  'main.c',
  'manual.c',
  'pages.c',
  'parse.c',
  'report.c',
  'suggest.c',
  'table.c',
  'tree.c',
)
