/*
 * Stand-in for ssh and systemctl: hands the command and the standard descriptors to init of a
 * lab host, and knows no other host. It is C because the harness calls it thousands of times.
 */
#define _GNU_SOURCE
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define FAILED             255
#define OPTIONS_WITH_VALUE "olpiFc"

static int
send_with_streams(int fd, struct iovec request)
{
	const int                     streams[] = {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO};
	_Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(streams))] = {0};

	struct msghdr   message = {.msg_iov        = &request,
				   .msg_iovlen     = 1,
				   .msg_control    = control,
				   .msg_controllen = sizeof(control)};
	struct cmsghdr *header  = CMSG_FIRSTHDR(&message);

	header->cmsg_len   = CMSG_LEN(sizeof(streams));
	header->cmsg_level = SOL_SOCKET;
	header->cmsg_type  = SCM_RIGHTS;
	memcpy(CMSG_DATA(header), streams, sizeof(streams));
	return sendmsg(fd, &message, 0) < 0 ? -errno : 0;
}

/* An empty user asks for systemctl. Returns the exit status. */
static int
call(const char *host, const char *user, char **words)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	const char        *sockets = getenv("LAB_SOCKETS");
	int                fd      = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	unsigned char      status  = FAILED;
	char              *text    = NULL;
	size_t             size    = 0;
	FILE              *request = open_memstream(&text, &size);

	if (request == NULL)
		return FAILED;
	fputs(user, request);
	for (; *words != NULL; words++)
		fprintf(request, "%c%s", '\0', *words);
	/* A host has a socket under its short name, and a link to that under its address. */
	snprintf(address.sun_path, sizeof(address.sun_path), "%.*s",
		 (int)strcspn(host, isdigit((unsigned char)host[0]) ? "/" : "./"), host);
	if (fclose(request) != 0 || fd < 0 || chdir(sockets != NULL ? sockets : "/run/lab") < 0 ||
	    connect(fd, (struct sockaddr *)&address, sizeof(address)) < 0 ||
	    send_with_streams(fd, (struct iovec){text, size}) < 0 || read(fd, &status, 1) < 0)
		fprintf(stderr, "ssh: connect to host %s: %m\n", host);
	free(text);
	return status;
}

/* Returns the index of the first word from i on that is no option. */
static int
skip_options(int argc, char **argv, int i, const char **user)
{
	for (; i < argc - 1 && argv[i][0] == '-'; i++) {
		if (strcmp(argv[i], "-l") == 0)
			*user = argv[i + 1];
		if (strlen(argv[i]) == 2 && strchr(OPTIONS_WITH_VALUE, argv[i][1]) != NULL)
			i++;
	}
	return i;
}

int
main(int argc, char **argv)
{
	const char *user     = getenv("USER");
	char        self[64] = "";
	int         i;

	if (gethostname(self, sizeof(self) - 1) < 0)
		return FAILED;
	if (strcmp(program_invocation_short_name, "systemctl") == 0)
		return call(self, "", argv + 1);

	i = skip_options(argc, argv, 1, &user);
	if (i >= argc)
		return FAILED;
	char *host = argv[i];

	i = skip_options(argc, argv, i + 1, &user); /* they may follow the host too */
	if (strchr(host, '@') != NULL)
		user = strsep(&host, "@");
	return call(strcmp(host, "localhost") == 0 ? self : host, user != NULL ? user : "root",
		    argv + i);
}
