/* The way back to the previous program while a new one takes over. See resume.h. */
#pragma once

#include <stddef.h>

/* From now on a crash or a hang executes the previous program. argv is borrowed. */
void srv_fallback_arm(char *const *argv);
/* Why the new program gave up; empty if this is the new program. */
void srv_fallback_reason(char *buf, size_t size);
