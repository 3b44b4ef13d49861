/*
 * Identifies a 64-bit ELF program or library, in hex: by its GNU build ID, or else by a digest of its
 * loadable segments. Stripping changes neither. They tell builds apart, and do not resist forgery.
 */
#pragma once

#include <stdbool.h>

#define BUILD_ID_SIZE 65

struct dl_phdr_info;

/* Both return false, and leave `ret` alone, if the ID cannot be determined. */
bool build_id_of_file(const char *path, char ret[BUILD_ID_SIZE]);
/* Of an object in this process. Only a digest needs its file, and fails if that was replaced. */
bool build_id_of_loaded(const struct dl_phdr_info *object, const char *path,
			char ret[BUILD_ID_SIZE]);
