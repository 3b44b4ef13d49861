/* Where a service keeps what must outlast its storage. */
#pragma once

/* STATE_DIRECTORY of the server's unit, for commands that run outside it. */
#define SERVICE_STATE_DIR "/var/lib/daos_server"

/* The directory that systemd has given it, else fallback. NULL: no memory. */
char *state_dir_dup(const char *fallback);
