/*
 * Commands whose output is kept, and running them.
 */
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "common/fs.h"
#include "common/spawn.h"
#include "support_private.h"

#define TIMEOUT_MS  120000
#define LAST_WORDS  200
#define ARGS_MAX    16

extern char **environ;

const char *const sup_system_commands[] = {
    "dmesg",     "df -h",           "mount",
    "ps axf",    "top -bcn1 -w512", "lspci -D",
    "sysctl -a", "printenv",        "rpm -qa --qf '(%{INSTALLTIME:date}): %{NAME}-%{VERSION}\n'",
    NULL};
const char *const sup_server_commands[] = {"daos_server version", "daos_metrics", "dump-topology",
					   NULL};

static int
wait_for(pid_t pid, int *ret_status)
{
	_cleanup_(closep) int fd   = (int)syscall(SYS_pidfd_open, pid, 0);
	struct pollfd         p    = {.fd = fd, .events = POLLIN};
	int                   r    = fd < 0 ? -errno : poll(&p, 1, TIMEOUT_MS);
	bool                  late = r == 0;

	if (r <= 0)
		(void)kill(pid, SIGKILL); /* it is ours, and is waited for below */
	while (waitpid(pid, ret_status, 0) < 0)
		if (errno != EINTR)
			return -errno;
	return late ? -ETIMEDOUT : r < 0 ? r : 0;
}

/* Our programs repeat an error for scripts in its last line. */
static void
drop_repetition(char *text)
{
	char *last = strrchr(text, '\n');

	if (last != NULL && str_starts(last, "\nERROR: ") && strstr(text, "ERROR: ") < last)
		*last = '\0';
}

/* The end of what the program said, on one line. */
static void
last_words(int fd, char buf[LAST_WORDS + 1])
{
	char  text[LAST_WORDS + 1] = "";
	off_t len                  = lseek(fd, 0, SEEK_END);

	buf[0] = '\0';
	if (pread(fd, text, LAST_WORDS, len > LAST_WORDS ? len - LAST_WORDS : 0) < 0)
		return;
	(void)snprintf(buf, LAST_WORDS + 1, "%s", str_trim(text));
	drop_repetition(buf);
	for (char *c = buf; *c != '\0'; c++)
		*c = *c == '\n' ? ' ' : *c;
}

static int
open_output(const char *file, struct fault *f)
{
	int fd;

	if (file != NULL)
		return sup_create_file(file, f);
	fd = memfd_create("output", MFD_CLOEXEC);
	return fd >= 0 ? fd : -errno;
}

int
sup_run(char *const *argv, const char *file, struct fault *f)
{
	return sup_run_with(argv[0], argv, (struct sup_run_fds){-EBADF, -EBADF}, file, f);
}

int
sup_run_with(const char *program, char *const *argv, struct sup_run_fds fds, const char *file,
	     struct fault *f)
{
	_cleanup_(closep) int log  = open_output(file, f);
	struct spawn_opts     opts = {.program = program,
				      .argv    = argv,
				      .envp    = environ,
				      .fds     = {-EBADF, fds.out >= 0 ? fds.out : log, log},
				      .dir_fd  = fds.dir >= 0 ? &fds.dir : NULL};
	char                  words[LAST_WORDS + 1];
	pid_t                 pid;
	int                   status = 0;
	int                   r;

	if (log < 0)
		return log;
	r = spawn_program(&opts, &pid);
	if (r == 0)
		r = wait_for(pid, &status);
	if (r < 0)
		return fault_plain(f, r, "%s: %s", argv[0], strerror(-r));
	if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
		return 0;
	last_words(log, words);
	return fault_plain(f, -EREMOTEIO, "%s failed: %s", basename(argv[0]), words);
}

char *
sup_file_name(const char *command)
{
	struct strbuf out = STRBUF_INIT;

	for (const char *s = command; *s != '\0'; s++)
		if (str_starts(s, " -")) {
			strbuf_add_char(&out, '_');
			s++;
		} else {
			strbuf_add_char(&out, *s == ' ' || *s == '/' ? '_' : *s);
		}
	return strbuf_take(&out);
}

/* Debian's list of packages stands in for that of rpm, which has no database there. */
static const char *
command_here(const char *command)
{
	if (str_starts(command, "rpm ") &&
	    (fs_exists("/etc/debian_version") || !fs_exists("/usr/bin/rpm")))
		return "dpkg-query -W";
	return command;
}

/* The next word of a text, in place; what stands in single quotes is one word. NULL at the end. */
static char *
next_word(char **text)
{
	char *from = *text + strspn(*text, " "), *to = from, *word = from;
	bool  quoted = false;

	if (*from == '\0')
		return NULL;
	for (; *from != '\0' && (quoted || *from != ' '); from++)
		if (*from == '\'')
			quoted = !quoted;
		else
			*to++ = *from;
	*text = *from == '\0' ? from : from + 1;
	*to   = '\0';
	return word;
}

/* The words of a text behind the first n. */
static void
add_words(char **argv, size_t n, char *text)
{
	for (char *word; n < ARGS_MAX && (word = next_word(&text)) != NULL;)
		argv[n++] = word;
}

int
sup_run_command(const char *command, const char *dir, struct fault *f)
{
	_cleanup_(freep) char *name =
	    sup_file_name(str_starts(command, "rpm ") ? "rpm -qa" : command);
	_cleanup_(freep) char *file               = name ? str_format("%s/%s", dir, name) : NULL;
	_cleanup_(freep) char *copy               = strdup(command_here(command));
	char                  *argv[ARGS_MAX + 1] = {NULL};

	if (file == NULL || copy == NULL)
		return -ENOMEM;
	add_words(argv, 0, copy);
	return sup_run(argv, file, f);
}

int
sup_run_self(char *const *options, const char *command, const char *dir, struct fault *f)
{
	_cleanup_(freep) char *name = sup_file_name(command);
	_cleanup_(freep) char *file = name ? str_format("%s/%s", dir, name) : NULL;
	_cleanup_(freep) char *copy = strdup(command);
	char                  *argv[ARGS_MAX + 1] = {program_invocation_name};
	char                  *save               = copy;
	size_t                 n                  = 1;

	if (file == NULL || copy == NULL)
		return -ENOMEM;
	for (; options != NULL && *options != NULL && n < ARGS_MAX; options++)
		argv[n++] = *options;
	(void)next_word(&save);
	add_words(argv, n, save);
	/* Not the link's target, which an upgrade may have replaced. */
	return sup_run_with("/proc/self/exe", argv, (struct sup_run_fds){-EBADF, -EBADF}, file, f);
}
