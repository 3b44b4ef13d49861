/* Lists of replicas as attributes hold them: "a,b". NULL is an empty list. */
#pragma once

#include <stdbool.h>

bool sys_list_has(const char *list, const char *address);
/* The list with or without an address; NULL without memory. */
char *sys_list_edit(const char *list, const char *address, bool with);
