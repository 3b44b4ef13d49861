/*
 * Preloaded, it adds 1000 to each OOM score that the program sets. A test then needs no
 * CAP_SYS_RESOURCE: 1000 stands for the ordinary score, and 0 for the protected one.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t
write(int fd, const void *buf, size_t n)
{
	char path[64], target[64] = "", score[8] = "";

	if (n >= sizeof(score))
		return syscall(SYS_write, fd, buf, n);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	if (readlink(path, target, sizeof(target) - 1) < 0 ||
	    strstr(target, "oom_score_adj") == NULL)
		return syscall(SYS_write, fd, buf, n);
	memcpy(score, buf, n);
	(void)snprintf(path, sizeof(path), "%ld", strtol(score, NULL, 10) + 1000);
	return syscall(SYS_write, fd, path, strlen(path)) < 0 ? -1 : (ssize_t)n;
}
