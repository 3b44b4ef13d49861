/* Copies a small directory that holds only regular files. */
#pragma once

#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/fs.h"

static inline void
copy_dir(const char *from, const char *to)
{
	DIR *list = opendir(from);

	assert_non_null(list);
	assert_int_equal(fs_mkdir_all(to, 0700), 0);
	for (const struct dirent *e; list != NULL && (e = readdir(list)) != NULL;) {
		_cleanup_(freep) char *source = fs_join(from, e->d_name);
		_cleanup_(freep) char *target = fs_join(to, e->d_name);
		_cleanup_(freep) char *data   = NULL;
		size_t                 len    = 0;

		if (fs_is_dir(source))
			continue;
		assert_int_equal(fs_read_file(source, 64 * MIB, &data, &len), 0);
		assert_int_equal(fs_write_atomic(target, data, len, 0600), 0);
	}
	if (list != NULL)
		(void)closedir(list);
}
