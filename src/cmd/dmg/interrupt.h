/* What dmg says at Ctrl-C, if the servers go on with the work that it was following. */
#pragma once

#include "common/str.h"

/*
 * From now on SIGINT prints the text to standard error, and then ends the process as before. The text
 * may have marks. It must be true both before and after the servers have got the request.
 */
void dmg_say_at_interrupt(const char *fmt, ...) _printf_(1, 2);
