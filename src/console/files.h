/*
 * The files of page/, compiled into the program by embed-files. The table holds no pointers,
 * so the dynamic loader has nothing to relocate when dmg starts.
 */
#pragma once

#include <stddef.h>

struct console_file {
	char   name[24];
	char   content_type[32];
	size_t offset, size; /* in console_file_bytes */
};

extern const struct console_file console_files[];
extern const size_t              console_n_files;
extern const unsigned char       console_file_bytes[];
