unit_tests = [
  'create_queue',
  'error_advice',
  'gate',
  'names',
  'pool_scope',
  'resolve',
]
unit_wraps += {'pool_scope': ['sys_db_pool']}
