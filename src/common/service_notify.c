/*
 * The notification is one datagram, and systemd documents it as a stable interface. Linking
 * libsystemd for it would load its compression and cryptography libraries into every server.
 * NOTIFY_SOCKET stays set, because the server executes itself again after a system erase.
 */
#include "common/service_notify.h"

#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/log.h"
#include "common/marks.h"
#include "common/str.h"

/* The manager's queue can be full while the host boots. */
#define SEND_TIMEOUT_S 5

static int
send_datagram(const char *path, const char *text)
{
	const struct timeval  timeout = {.tv_sec = SEND_TIMEOUT_S};
	struct sockaddr_un    address = {.sun_family = AF_UNIX};
	size_t                length  = strlen(path);
	_cleanup_(closep) int fd      = -EBADF;

	if (path[0] != '/' && path[0] != '@')
		return -EAFNOSUPPORT;
	if (length >= sizeof(address.sun_path))
		return -ENAMETOOLONG;
	memcpy(address.sun_path, path, length + 1);
	if (path[0] == '@')
		address.sun_path[0] = '\0'; /* abstract namespace */
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0)
		return -errno;
	if (sendto(fd, text, strlen(text), MSG_NOSIGNAL, (struct sockaddr *)&address,
		   (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length)) < 0)
		return -errno;
	return 0;
}

void
service_notify(const char *state)
{
	const char *path = getenv("NOTIFY_SOCKET");
	int         r;

	if (path == NULL || path[0] == '\0')
		return;
	r = send_datagram(path, state);
	if (r < 0)
		log_error("cannot notify the service manager at %s: %s", path, strerror(-r));
}

void
service_notify_status(const char *what, const char *why)
{
	char text[1024] = "STATUS=";

	if (what != NULL)
		(void)marks_strip(marks_snprintf(text, sizeof(text), "STATUS=%s: %s", what, why));
	/* A newline would begin another assignment, and systemd drops text that is not UTF-8. */
	for (char *c = text; *c != '\0'; c++)
		if (*c < ' ' || *c > '~')
			*c = ' ';
	service_notify(text);
}

uint64_t
service_watchdog_period_ms(void)
{
	const char *owner = getenv("WATCHDOG_PID");
	uint64_t    limit_us, pid;

	if (owner != NULL && (str_to_u64(owner, 10, &pid) < 0 || pid != (uint64_t)getpid()))
		return 0;
	if (str_to_u64(getenv("WATCHDOG_USEC") ?: "", 10, &limit_us) < 0)
		return 0;
	return limit_us / 1000 / 3;
}
