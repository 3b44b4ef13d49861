unit_tests = ['disk_probe', 'pool_defects']
unit_wraps = {'pool_defects': ['srv_refresh_is_current']}
