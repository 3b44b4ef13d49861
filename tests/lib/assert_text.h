/* Assertions that print the whole text when they fail. */
#pragma once

#include <string.h>

#define assert_contains(text, part)                                                                \
	do {                                                                                       \
		const char *_text = (text), *_part = (part);                                       \
		if (strstr(_text, _part) == NULL)                                                  \
			fail_msg("\"%s\" lacks \"%s\"", _text, _part);                             \
	} while (0)
