/* For a thread that rehearses work, whose messages would read as if the work had happened. */
#pragma once

/* Drops all further lines of the calling thread. */
void log_mute_thread(void);
