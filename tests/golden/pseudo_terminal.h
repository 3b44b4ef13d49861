/* A terminal of 80 columns. What a program writes to it goes to a file, byte by byte. */
#pragma once

#include "loop/loop.h"

struct pseudo_terminal;

int pseudo_terminal_new(struct loop *loop, const char *path, struct pseudo_terminal **ret);
/* The descriptor for the program. */
int pseudo_terminal_fd(const struct pseudo_terminal *t);
/* When the program has ended: completes the file. */
struct pseudo_terminal *pseudo_terminal_free(struct pseudo_terminal *t);
