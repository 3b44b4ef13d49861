/* Where a service keeps what must outlast its storage. */
#pragma once

/* The directory that systemd has given it, else fallback. NULL: no memory. */
char *state_dir_dup(const char *fallback);
