/* The arguments of an administrator's change, which the history has as the fields of its request. */
#pragma once

#include "common/str.h"

/*
 * Appends the message of the event `id` in words and dmg's options: `kind=MAINTENANCE phase=DOWN
 * addresses=10.0.0.3:10001 force` becomes `maintenance of 10.0.0.3:10001, --force`.
 */
void dmg_add_event_arguments(struct strbuf *out, const char *id, const char *message);
