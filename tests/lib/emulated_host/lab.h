/* What the emulated hardware shares with the test: the record, the delays and the gates. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LAB         "/run/lab"
#define PCI_DEVICES "/sys/bus/pci/devices"
#define PATH_BYTES  256

/* Formats into a buffer of PATH_BYTES, and returns that. */
char *lab_path(char *buf, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* The first line of a file; "" if it is missing. Returns buf. */
char *lab_read(const char *path, char *buf, size_t size);
/* The base name of a link's target; "" if there is none. Returns buf. */
char *lab_link(const char *path, char *buf, size_t size);
void  lab_record(const char *event, const char *address);

/* A slow step of a device, such as "shutdown". */
struct lab_step {
	const char *name; /* NULL: none runs */
	uint64_t    end_ms;
};

/* Records the step, unless it runs already. Returns whether its time is up and its gate is open. */
bool lab_step_poll(struct lab_step *s, const char *name, const char *address);
/* Blocks for a whole step. */
void lab_step_take(const char *name, const char *address);
void lab_pause(void);
