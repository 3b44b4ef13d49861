room_sources = files(
  'rank_choice.c',
  'rank_space.c',
  'space.c',
  'space_advice.c',
)
