/* Whole reads and writes on a descriptor that may be non-blocking, and the standard descriptors. */
#pragma once

#include "common/str.h"

/*
 * Opens /dev/null for each of the descriptors 0 to 2 that is closed. Otherwise a socket or a file
 * would get that number, and with it the program's output. Thread-safe.
 */
void fd_open_standard(void);
/* Whether fd_open_standard() had to open this descriptor. */
bool fd_was_closed(int fd);

/*
 * Appends everything from the descriptor's offset to its end. -EFBIG if `b` would exceed max_bytes.
 * The buffer grows to at most max_bytes and a NUL.
 */
int fd_read_all(int fd, size_t max_bytes, struct strbuf *b);
int fd_write_all(int fd, const void *data, size_t len);
