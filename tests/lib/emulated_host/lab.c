/* The files below LAB; README.md describes them. */
#include "lab.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define PAUSE_NS 200000

char *
lab_path(char *buf, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(buf, PATH_BYTES, fmt, ap);
	va_end(ap);
	return buf;
}

char *
lab_read(const char *path, char *buf, size_t size)
{
	int     fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n  = fd >= 0 ? read(fd, buf, size - 1) : 0;

	buf[n > 0 ? n : 0]      = '\0';
	buf[strcspn(buf, "\n")] = '\0';
	if (fd >= 0)
		(void)close(fd);
	return buf;
}

char *
lab_link(const char *path, char *buf, size_t size)
{
	char target[PATH_BYTES] = "";

	(void)!readlink(path, target, sizeof(target) - 1);
	(void)snprintf(buf, size, "%s", basename(target));
	return buf;
}

void
lab_record(const char *event, const char *address)
{
	int fd = open(LAB "/record", O_WRONLY | O_APPEND | O_CLOEXEC);

	if (fd < 0 || dprintf(fd, "%s %s\n", event, address) < 0)
		abort();
	(void)close(fd);
}

static uint64_t
now_ms(void)
{
	struct timespec t;

	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

bool
lab_step_poll(struct lab_step *s, const char *name, const char *address)
{
	char path[PATH_BYTES], text[32];

	if (s->name == NULL || strcmp(s->name, name) != 0) {
		(void)lab_read(lab_path(path, LAB "/delays/%s", name), text, sizeof(text));
		*s = (struct lab_step){.name = name, .end_ms = now_ms() + strtoull(text, NULL, 10)};
		lab_record(name, address);
	}
	if (now_ms() < s->end_ms || access(lab_path(path, LAB "/gates/%s", name), F_OK) == 0)
		return false;
	s->name = NULL;
	return true;
}

void
lab_step_take(const char *name, const char *address)
{
	const struct timespec pause = {.tv_nsec = 10000000};
	struct lab_step       step  = {0};

	while (!lab_step_poll(&step, name, address))
		(void)nanosleep(&pause, NULL);
}

void
lab_pause(void)
{
	const struct timespec pause = {.tv_nsec = PAUSE_NS};

	(void)nanosleep(&pause, NULL);
}
