room_sources = files(
  'admission.c',
  'hold.c',
)
