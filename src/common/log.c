/*
 * Log sinks: terminal streams, one file, syslog. One mutex serialises reconfiguration and writing; the level is read
 * without it, so that a disabled line costs one load.
 */
#include "common/log.h"

#include <ctype.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <time.h>

#include "common/diagnostic.h"
#include "common/escape.h"
#include "common/io_queue.h"
#include "common/log_mute.h"
#include "common/log_queue.h"
#include "common/manual.h"
#include "common/str.h"
#include "common/terminal.h"
#include "common/user_file.h"

#define WRITE_WAIT_MS 500
#define FLUSH_IDLE_MS 2000 /* without a line written */
#define FLUSH_MAX_MS  10000
#define SYSLOG_FD     (-1)

struct output {
	struct io_queue *queue; /* NULL: the caller writes */
	size_t           n_dropped;
};

/* A line on its way to a descriptor or to syslog, or the path of a file to open. */
struct record {
	int  fd;
	int  priority;
	char text[];
};

static struct output terminal_output, file_output, syslog_output;
/* Lines, of all outputs. They let a signal handler wait for the queues. */
static atomic_ulong n_accepted, n_written;

static struct {
	pthread_mutex_t lock;
	atomic_int	level;
	struct log_opts opts;
	char	       *prefix;
	char	       *path;
	int		fd;
	log_divert_fn	divert;
} sink = {
    .lock  = PTHREAD_MUTEX_INITIALIZER,
    .level = LOG_LEVEL_INFO,
    .opts  = {.level = LOG_LEVEL_INFO, .terminal = true},
    .fd	   = -EBADF,
};

static const char *const level_names[_LOG_LEVEL_MAX] = {
    [LOG_LEVEL_DISABLED] = "DISABLED", [LOG_LEVEL_ERROR] = "ERROR", [LOG_LEVEL_NOTICE] = "NOTICE",
    [LOG_LEVEL_INFO] = "INFO",	       [LOG_LEVEL_DEBUG] = "DEBUG", [LOG_LEVEL_TRACE] = "TRACE",
};

int
log_level_parse(const char *text, enum log_level *ret)
{
	for (int i = 0; i < _LOG_LEVEL_MAX; i++) {
		if (str_eq_nocase(text, level_names[i])) {
			*ret = (enum log_level)i;
			return 0;
		}
	}
	return -EINVAL;
}

const char *
log_level_name(enum log_level level)
{
	return level < _LOG_LEVEL_MAX ? level_names[level] : "UNKNOWN";
}

enum log_level
log_get_level(void)
{
	return (enum log_level)atomic_load_explicit(&sink.level, memory_order_relaxed);
}

void
log_set_level(enum log_level level)
{
	atomic_store_explicit(&sink.level, (int)level, memory_order_relaxed);
}

static int
open_file(const char *path)
{
	int named = user_file_descriptor(path, STDOUT_FILENO);
	int fd    = named >= 0 ? fcntl(named, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)
			       : open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);

	return fd < 0 ? -errno : fd;
}

int
log_configure(const struct log_opts *opts)
{
	int   fd     = -EBADF;
	char *path   = NULL;
	char *prefix = NULL;

	if (!str_empty(opts->file)) {
		fd = open_file(opts->file);
		if (fd < 0)
			return fd;
		path = strdup(opts->file);
	}
	if (!str_empty(opts->prefix))
		prefix = strdup(opts->prefix);

	pthread_mutex_lock(&sink.lock);
	closep(&sink.fd);
	free(sink.path);
	free(sink.prefix);
	sink.opts   = *opts;
	sink.fd	    = fd;
	sink.path   = path;
	sink.prefix = prefix;
	pthread_mutex_unlock(&sink.lock);
	log_set_level(opts->level);
	return 0;
}

static int
submit(const struct output *o, io_task_fn fn, int fd, int priority, const char *text)
{
	size_t                          size = strlen(text) + 1;
	_cleanup_(freep) struct record *r    = malloc(sizeof(*r) + size);

	if (r == NULL)
		return -ENOMEM;
	r->fd       = fd;
	r->priority = priority;
	memcpy(r->text, text, size);
	return o->queue != NULL ? io_queue_run(o->queue, fn, r, sizeof(*r) + size, WRITE_WAIT_MS) : fn(r);
}

void
log_flush(void)
{
	const struct timespec step    = {.tv_nsec = 1000000};
	unsigned long         written = n_written;

	for (int ms = 0, idle_ms = 0; ms < FLUSH_MAX_MS && idle_ms < FLUSH_IDLE_MS; ms++) {
		idle_ms = written == n_written ? idle_ms + 1 : 0;
		written = n_written;
		if (written == n_accepted)
			return;
		(void)nanosleep(&step, NULL);
	}
}

int
log_use_queues(void)
{
	int r = io_queue_new(&terminal_output.queue);

	if (r == 0 && sink.fd >= 0)
		r = io_queue_new(&file_output.queue);
	if (r == 0 && sink.opts.syslog)
		r = io_queue_new(&syslog_output.queue);
	if (r == 0)
		io_queue_set_interruptible(terminal_output.queue);
	if (r == 0 && sink.opts.syslog)
		io_queue_set_interruptible(syslog_output.queue);
	return r == 0 && atexit(log_flush) != 0 ? -ENOMEM : r;
}

/* The descriptor keeps its number, which queued lines name. */
static int
reopen_file(const void *data)
{
	const struct record  *r  = data;
	_cleanup_(closep) int fd = open_file(r->text);

	if (fd < 0)
		return fd;
	return dup3(fd, r->fd, O_CLOEXEC) < 0 ? -errno : 0;
}

int
log_reopen(void)
{
	int r = 0;

	pthread_mutex_lock(&sink.lock);
	if (sink.path != NULL)
		r = submit(&file_output, reopen_file, sink.fd, 0, sink.path);
	pthread_mutex_unlock(&sink.lock);
	return r == -EINPROGRESS ? 0 : r;
}

void
log_close(void)
{
	(void)log_configure(&(struct log_opts){.level = log_get_level(), .terminal = true});
}

static const char *
host_name(void)
{
	static char name[HOST_NAME_MAX + 1];

	if (name[0] == '\0' && gethostname(name, sizeof(name)) != 0)
		(void)snprintf(name, sizeof(name), "localhost");
	return name;
}

/* Only these lines say where they come from, and the time to the microsecond. */
static bool
is_detailed(enum log_level level)
{
	return level >= LOG_LEVEL_DEBUG;
}

/* YYYY/MM/DD HH:MM:SS, in JSON YYYY-MM-DDTHH:MM:SSZ or +hhmm. */
static void
add_time(struct strbuf *b, enum log_level level, bool json)
{
	struct timespec ts;
	struct tm	tm;
	char		text[32];

	clock_gettime(CLOCK_REALTIME, &ts);
	localtime_r(&ts.tv_sec, &tm);
	strftime(text, sizeof(text), json ? "%Y-%m-%dT%H:%M:%S" : "%Y/%m/%d %H:%M:%S", &tm);
	strbuf_add(b, text);
	if (is_detailed(level))
		strbuf_addf(b, ".%06ld", ts.tv_nsec / 1000);
	if (json) {
		strftime(text, sizeof(text), tm.tm_gmtoff == 0 ? "Z" : "%z", &tm);
		strbuf_add(b, text);
	}
}

/* Ends a line unless the text did. */
static void
add_text(struct strbuf *b, const char *text)
{
	escape_add_lines(b, text);
	if (!str_ends(text, "\n"))
		strbuf_add_char(b, '\n');
}

/* name: NULL on the terminal. */
static void
add_json_line(struct strbuf *b, enum log_level level, const char *file, int line, const char *text,
	      const char *name)
{
	strbuf_addf(b, "{\"level\":\"%s\",\"time\":\"", level_names[level]);
	add_time(b, level, true);
	strbuf_add(b, "\",");
	if (is_detailed(level))
		strbuf_addf(b, "\"source\":\"%s:%d\",", basename(file), line);
	else if (name != NULL) {
		strbuf_add(b, "\"extra\":");
		strbuf_add_json(b, name);
		strbuf_add_char(b, ',');
	}
	strbuf_add(b, "\"message\":");
	strbuf_add_json(b, text);
	strbuf_add(b, "}\n");
}

static void
add_detailed_line(struct strbuf *b, enum log_level level, const char *file, int line, const char *text)
{
	strbuf_addf(b, "%s ", level_names[level]);
	add_time(b, level, false);
	strbuf_addf(b, " %s:%d: ", basename(file), line);
	add_text(b, text);
}

/* An error's first line is coloured as a whole, because scripts match "ERROR: dmg: ..." in it. */
static void
add_terminal_line(struct strbuf *b, enum log_level level, const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf line = STRBUF_INIT;

	if (level == LOG_LEVEL_INFO) {
		add_text(b, text);
		return;
	}
	strbuf_addf(&line, "%s: %s", level_names[level], sink.prefix ? sink.prefix : "");
	strbuf_add_len(&line, text, strlen(text));
	if (level == LOG_LEVEL_ERROR)
		terminal_paint(&line, 0, strcspn(strbuf_str(&line), "\n"), TONE_BAD);
	else
		terminal_paint_phrase(&line, 0, "NOTICE:", TONE_WARN);
	terminal_add_lines(b, strbuf_error(&line) == 0 ? strbuf_str(&line) : text, STDERR_FILENO);
	if (!str_ends(text, "\n"))
		strbuf_add_char(b, '\n');
}

static void
add_file_line(struct strbuf *b, enum log_level level, const char *text, const char *name)
{
	escape_addf(b, "%s %s ", name, level_names[level]);
	add_time(b, level, false);
	strbuf_add_char(b, ' ');
	add_text(b, text);
}

static int
write_record(const void *data)
{
	const struct record *r    = data;
	size_t               done = 0, len = strlen(r->text);

	if (r->fd == SYSLOG_FD) {
		syslog(LOG_DAEMON | r->priority, "%s", r->text);
		return 0;
	}
	while (done < len) {
		ssize_t n = write(r->fd, r->text + done, len - done);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			break; /* a log that cannot be written must not stop the program */
		done += (size_t)n;
	}
	return 0;
}

static int
write_and_count(const void *data)
{
	(void)write_record(data); /* it reports no error */
	n_written++;
	return 0;
}

static void
write_line(struct output *o, int fd, int priority, const struct strbuf *b)
{
	int r;

	n_accepted++;
	r = submit(o, write_and_count, fd, priority, strbuf_str(b));
	n_accepted -= r == -ENOBUFS || r == -ENOMEM;
	o->n_dropped += r == -ENOBUFS;
}

static int
syslog_priority(enum log_level level)
{
	return level == LOG_LEVEL_ERROR ? LOG_ERR : LOG_INFO;
}

static void
to_terminal(enum log_level level, const char *file, int line, const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	if (sink.opts.json)
		add_json_line(&out, level, file, line, text, NULL);
	else if (is_detailed(level))
		add_detailed_line(&out, level, file, line, text);
	else
		add_terminal_line(&out, level, text);
	if (sink.divert != NULL && level <= LOG_LEVEL_NOTICE) /* only a message has a source */
		sink.divert(level, line > 0 ? text : NULL, strbuf_str(&out));
	else
		write_line(&terminal_output, level == LOG_LEVEL_INFO ? STDOUT_FILENO : STDERR_FILENO,
			   0, &out);
}

static void
to_file(enum log_level level, const char *file, int line, const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf out  = STRBUF_INIT;
	const char			    *name = sink.opts.name ? sink.opts.name : host_name();

	if (sink.opts.json)
		add_json_line(&out, level, file, line, text, name);
	else if (is_detailed(level))
		add_detailed_line(&out, level, file, line, text);
	else
		add_file_line(&out, level, text, name);
	write_line(&file_output, sink.fd, 0, &out);
}

static void
to_syslog(enum log_level level, const char *file, int line, const char *text)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	escape_add(&out, text);
	write_line(&syslog_output, SYSLOG_FD, syslog_priority(level), &out);
}

static void
report_dropped(struct output *o, void (*to)(enum log_level, const char *, int, const char *))
{
	char text[96];

	if (o->n_dropped == 0 || io_queue_wait(o->queue, 0) == -EINPROGRESS)
		return;
	(void)snprintf(text, sizeof(text), "%zu lines were dropped while this log could not be written",
		       o->n_dropped);
	o->n_dropped = 0;
	to(LOG_LEVEL_NOTICE, "", 0, text);
}

bool
log_result(const char *text)
{
	bool json;

	pthread_mutex_lock(&sink.lock);
	json = sink.opts.json;
	if (json)
		to_terminal(LOG_LEVEL_INFO, "", 0, text);
	if (sink.fd >= 0)
		to_file(LOG_LEVEL_INFO, "", 0, text);
	pthread_mutex_unlock(&sink.lock);
	return json;
}

static _Thread_local bool is_muted;

void
log_mute_thread(void)
{
	is_muted = true;
}

/* JSON lines get `exact`, which they escape in their own way; text lines get `shown`. */
static void
emit(enum log_level level, const char *file, int line, const char *exact, const char *shown)
{
	const char *text;

	if (is_muted)
		return;
	pthread_mutex_lock(&sink.lock);
	report_dropped(&terminal_output, to_terminal);
	report_dropped(&file_output, to_file);
	report_dropped(&syslog_output, to_syslog);
	text = sink.opts.json ? exact : shown;
	if (sink.opts.terminal && !(level == LOG_LEVEL_INFO && sink.opts.quiet_info))
		to_terminal(level, file, line, text);
	if (sink.fd >= 0)
		to_file(level, file, line, text);
	if (sink.opts.syslog && level <= LOG_LEVEL_INFO)
		to_syslog(level, file, line, shown);
	pthread_mutex_unlock(&sink.lock);
}

void
log_lines(enum log_level level, const char *text)
{
	if (level <= log_get_level())
		emit(level, "", 0, text, text);
}

void
log_divert(log_divert_fn fn)
{
	pthread_mutex_lock(&sink.lock);
	sink.divert = fn;
	pthread_mutex_unlock(&sink.lock);
}

bool
log_is_json(void)
{
	bool json;

	pthread_mutex_lock(&sink.lock);
	json = sink.opts.json;
	pthread_mutex_unlock(&sink.lock);
	return json;
}

void
log_write(enum log_level level, const char *file, int line, const char *fmt, ...)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT, shown = STRBUF_INIT;
	_cleanup_(freep) char               *resolved = NULL;
	const char                          *words;
	va_list				     ap;

	va_start(ap, fmt);
	strbuf_vaddf(&text, fmt, ap);
	va_end(ap);
	resolved = manual_resolve(strbuf_str(&text));
	words    = resolved ?: strbuf_str(&text);
	escape_add_part(&shown, words, strlen(words) - str_ends(words, "\n"));
	if (!is_detailed(level) && shown.s != NULL)
		(void)diag_make_plain(shown.s);
	emit(level, file, line, strbuf_str(&text), strbuf_str(&shown));
}
