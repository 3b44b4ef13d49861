/*
 * Two search trees, of IPv4 addresses and of names, and the replacement of addresses in a text.
 * A name comes from a lookup on this host, or else from the server's report. Without memory a name
 * is not recorded, and its address is shown.
 */
#include "common/host_names.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <netdb.h>
#include <pthread.h>
#include <search.h>
#include <string.h>
#include <strings.h>

#include "common/address.h"
#include "common/hostlist.h"
#include "common/marks.h"

#define DIGITS       "0123456789"
#define NAME_CHARS   "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS "._-"
#define NAME_MAX_LEN 253

/* The addresses that one source has given for a name. */
struct meaning {
	in_addr_t ip; /* 0: none */
	bool      several;
};

struct name {
	const char    *text; /* follows, in the same allocation */
	struct meaning resolved, reported;
};

struct address {
	in_addr_t          ip;
	const struct name *resolved, *reported;
	bool               renamed;    /* it has reported different names */
	bool               listed;     /* the administrator uses the address itself */
	bool               other_port; /* a server there has another port than the default */
};

static struct {
	pthread_mutex_t lock, completing;
	bool            enabled;
	uint16_t        default_port;
	void (*complete)(void *arg);
	void *arg;
	void *addresses, *names;
} table = {.lock = PTHREAD_MUTEX_INITIALIZER, .completing = PTHREAD_MUTEX_INITIALIZER};

/* ---- the table; the caller has the lock ---- */

static int
by_ip(const void *a, const void *b)
{
	const struct address *x = a, *y = b;

	return (x->ip > y->ip) - (x->ip < y->ip);
}

static int
by_text(const void *a, const void *b)
{
	const struct name *x = a, *y = b;

	return strcasecmp(x->text, y->text);
}

static struct address *
find_address(in_addr_t ip)
{
	struct address **found = tfind(&(struct address){.ip = ip}, &table.addresses, by_ip);

	return found != NULL ? *found : NULL;
}

static struct address *
add_address(in_addr_t ip)
{
	struct address *a = find_address(ip);

	if (a != NULL)
		return a;
	a = calloc(1, sizeof(*a));
	if (a == NULL)
		return NULL;
	a->ip = ip;
	if (tsearch(a, &table.addresses, by_ip) != NULL)
		return a;
	free(a);
	return NULL;
}

/* `localhost` means another host on each machine. A server's report may contain anything. */
static bool
is_name(const char *text)
{
	size_t len = strspn(text, NAME_CHARS);

	return text[len] == '\0' && len <= NAME_MAX_LEN && isalnum((unsigned char)text[0]) &&
	       strspn(text, DIGITS ".") < len && strncasecmp(text, "localhost", 9) != 0;
}

static struct name *
add_name(const char *text)
{
	struct name **found, *n;

	if (text == NULL || !is_name(text))
		return NULL;
	found = tfind(&(struct name){.text = text}, &table.names, by_text);
	if (found != NULL)
		return *found;
	n = calloc(1, sizeof(*n) + strlen(text) + 1);
	if (n == NULL)
		return NULL;
	n->text = memcpy(n + 1, text, strlen(text) + 1);
	if (tsearch(n, &table.names, by_text) != NULL)
		return n;
	free(n);
	return NULL;
}

static void
add_meaning(struct meaning *m, in_addr_t ip)
{
	m->several = m->several || (m->ip != 0 && m->ip != ip);
	m->ip      = ip;
}

static bool
is_loopback(in_addr_t ip)
{
	return ntohl(ip) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

static bool
parse_address(const char *text, in_addr_t *ret_ip, uint32_t *ret_port)
{
	struct sockaddr_in parsed;

	if (address_parse_ipv4(text, &parsed) < 0)
		return false;
	*ret_ip   = parsed.sin_addr.s_addr;
	*ret_port = ntohs(parsed.sin_port);
	return true;
}

/* NULL unless the text is `ip:port`. */
static struct address *
add_server(const char *text)
{
	struct address *a;
	in_addr_t       ip;
	uint32_t        port;

	if (!table.enabled || !parse_address(text, &ip, &port))
		return NULL;
	a = add_address(ip);
	if (a != NULL && port != table.default_port)
		a->other_port = true;
	return a;
}

/* Lookups end in any order, so the choice among aliases must not depend on it. */
static bool
is_better(const struct name *n, const struct name *old)
{
	if (old == NULL || old->resolved.several)
		return true;
	if (strlen(n->text) != strlen(old->text))
		return strlen(n->text) < strlen(old->text);
	return strcmp(n->text, old->text) < 0;
}

static const char *
resolved_name(const struct address *a)
{
	return a->resolved != NULL && !a->resolved->resolved.several ? a->resolved->text : NULL;
}

static const char *
reported_name(const struct address *a)
{
	const struct name *n = a->reported;

	if (n == NULL || a->renamed || a->listed || is_loopback(a->ip) || n->reported.several)
		return NULL;
	/* A host often has its own name on a loopback address, which contradicts nothing. */
	if (n->resolved.ip != 0 && n->resolved.ip != a->ip && !is_loopback(n->resolved.ip))
		return NULL;
	return n->text;
}

/* ---- recording ---- */

void
host_names_enable(uint16_t default_port, void (*complete)(void *arg), void *arg)
{
	pthread_mutex_lock(&table.lock);
	table.enabled      = true;
	table.default_port = default_port;
	table.complete     = complete;
	table.arg          = arg;
	pthread_mutex_unlock(&table.lock);
}

void
host_names_disable(void)
{
	pthread_mutex_lock(&table.lock);
	tdestroy(table.addresses, free);
	tdestroy(table.names, free);
	table.addresses = NULL;
	table.names     = NULL;
	table.complete  = NULL;
	table.enabled   = false;
	pthread_mutex_unlock(&table.lock);
}

void
host_names_resolved(const char *name, const struct addrinfo *list)
{
	struct address *a = NULL;
	struct name    *n;

	pthread_mutex_lock(&table.lock);
	n = table.enabled ? add_name(name) : NULL;
	for (const struct addrinfo *i = list; n != NULL && i != NULL; i = i->ai_next)
		if (i->ai_family == AF_INET)
			add_meaning(&n->resolved,
				    ((const struct sockaddr_in *)i->ai_addr)->sin_addr.s_addr);
	if (n != NULL && n->resolved.ip != 0 && !n->resolved.several)
		a = add_address(n->resolved.ip);
	if (a != NULL && is_better(n, a->resolved))
		a->resolved = n;
	pthread_mutex_unlock(&table.lock);
}

void
host_names_listed(const char *entry)
{
	struct address *a;

	pthread_mutex_lock(&table.lock);
	a = add_server(entry);
	if (a != NULL)
		a->listed = true;
	pthread_mutex_unlock(&table.lock);
}

void
host_names_reported(const char *address, const char *name)
{
	struct address *a;
	struct name    *n;

	pthread_mutex_lock(&table.lock);
	a = add_server(address);
	n = a != NULL ? add_name(name) : NULL;
	if (n != NULL) {
		add_meaning(&n->reported, a->ip);
		a->renamed  = a->renamed || (a->reported != NULL && a->reported != n);
		a->reported = n;
	}
	pthread_mutex_unlock(&table.lock);
}

/* ---- finding addresses in a text ---- */

/* The length of the `10.0.0.3:10001` or `10.0.0.[3-5,7]:10001` at p, or 0. */
static size_t
item_length(const char *p)
{
	const char *end = p;

	for (int part = 0; part < 4; part++) {
		const char *start = end;

		end += strspn(end, DIGITS);
		if (*end == '[') {
			end += 1 + strspn(end + 1, DIGITS ",-");
			if (*end++ != ']')
				return 0;
		}
		if (end == start || *end++ != (part < 3 ? '.' : ':'))
			return 0;
	}
	if (!isdigit((unsigned char)*end))
		return 0;
	end += strspn(end, DIGITS);
	return isalpha((unsigned char)*end) ? 0 : (size_t)(end - p);
}

/* The length of such items with commas between them. A part of a word, path or URI is none. */
static size_t
set_length(const char *text, const char *p)
{
	size_t len;

	if (!isdigit((unsigned char)*p) || (p > text && strchr(NAME_CHARS "/@", p[-1]) != NULL))
		return 0;
	len = item_length(p);
	while (len > 0 && p[len] == ',' && item_length(p + len + 1) > 0)
		len += 1 + item_length(p + len + 1);
	return len;
}

enum place {
	PLACE_SENTENCE, /* any name will do */
	PLACE_ARGUMENT, /* dmg resolves it on this host */
	PLACE_LITERAL,  /* the address itself matters, or a server would resolve the name */
};

static bool
ends_with(const char *start, const char *end, const char *words)
{
	size_t len = strlen(words);

	return (size_t)(end - start) >= len && memcmp(end - len, words, len) == 0;
}

/* Whether p is in the value of `key: [a, b]`, which is to be copied into a configuration. */
static bool
is_in_setting(const char *text, const char *p)
{
	while (p > text && strchr(DIGITS ".:, ", p[-1]) != NULL)
		p--;
	return ends_with(text, p, ": [");
}

/* Stored texts and upstream's do not mark their commands, so a line that may have one stays as it is. */
static bool
is_in_unmarked_advice(const char *text, const char *p)
{
	const char *newline = memrchr(text, '\n', (size_t)(p - text));
	const char *line    = newline != NULL ? newline + 1 : text;
	size_t      len     = strcspn(line, "\n");

	return memmem(line, len, MARK_PREFIX, strlen(MARK_PREFIX)) == NULL &&
	       memmem(line, len, "dmg ", strlen("dmg ")) != NULL;
}

static enum place
place_of(const char *text, const char *p)
{
	enum place place = PLACE_SENTENCE;

	for (const char *s = text; (s = marks_find(s)) != NULL && s < p; s += MARK_LEN) {
		if (str_starts(s, MARK_HOSTS) && s + strcspn(s, " ") > p)
			place = PLACE_ARGUMENT;
		else if (marks_at_command(s) || str_starts(s, MARK_VERBATIM))
			place = PLACE_LITERAL;
		else if (str_starts(s, MARK_END) || str_starts(s, MARK_VERBATIM_END))
			place = PLACE_SENTENCE;
	}
	return is_in_setting(text, p) || is_in_unmarked_advice(text, p) ? PLACE_LITERAL : place;
}

/* ---- replacing them ---- */

struct renaming {
	enum place      place;
	struct hostset *hosts;
	size_t          n_named;
};

static int
rename_host(const char *host, void *arg)
{
	_cleanup_(freep) char *named = NULL;
	struct renaming       *x     = arg;
	const struct address  *a     = NULL;
	const char            *name  = NULL;
	in_addr_t              ip;
	uint32_t               port;

	if (parse_address(host, &ip, &port))
		a = find_address(ip);
	if (a != NULL)
		name = resolved_name(a);
	if (a != NULL && name == NULL && x->place == PLACE_SENTENCE)
		name = reported_name(a);
	if (name == NULL)
		return hostset_insert(x->hosts, host, NULL);
	x->n_named++;
	/* Some commands take a name without a port for all servers of that host. */
	if (port == table.default_port && !a->other_port)
		return hostset_insert(x->hosts, name, NULL);
	named = str_format("%s:%u", name, port);
	return named != NULL ? hostset_insert(x->hosts, named, NULL) : -ENOMEM;
}

/* Returns whether the table is enabled. Other threads wait until it is complete. */
static bool
complete_table(void)
{
	void (*complete)(void *arg);
	bool enabled;

	pthread_mutex_lock(&table.completing);
	pthread_mutex_lock(&table.lock);
	enabled        = table.enabled;
	complete       = table.complete;
	table.complete = NULL;
	pthread_mutex_unlock(&table.lock);
	if (complete != NULL)
		complete(table.arg);
	pthread_mutex_unlock(&table.completing);
	return enabled;
}

/* NULL if no host of the set has a name. */
static char *
named_set(const char *p, size_t len, enum place place)
{
	_cleanup_(freep) char *text      = NULL;
	struct renaming        x         = {.place = place};
	struct hostset        *addresses = NULL;
	char                  *named     = NULL;

	if (place == PLACE_LITERAL || !complete_table())
		return NULL;
	text = strndup(p, len);
	pthread_mutex_lock(&table.lock);
	if (text != NULL && hostset_parse(text, &addresses, NULL) == 0 &&
	    hostset_new(&x.hosts) == 0 && hostset_each(addresses, rename_host, &x) == 0 &&
	    x.n_named > 0)
		named = hostset_text(x.hosts);
	pthread_mutex_unlock(&table.lock);
	(void)hostset_free(addresses);
	(void)hostset_free(x.hosts);
	return named;
}

/* `host3 (10.0.0.3:10001)` has the name already. */
static bool
follows_name(const char *text, const char *p, const char *name)
{
	return ends_with(text, p, " (") && ends_with(text, p - 2, name);
}

/* Whether the word of a command that p is in has quotes. */
static bool
is_quoted(const char *text, const char *p)
{
	while (p > text && p[-1] != ' ' && p[-1] != '\'')
		p--;
	return p > text && p[-1] == '\'';
}

static void
add_set(struct strbuf *out, const char *text, const char *p, size_t len)
{
	enum place             place = place_of(text, p);
	_cleanup_(freep) char *named = named_set(p, len, place);

	if (named == NULL || follows_name(text, p, named))
		strbuf_add_len(out, p, len);
	else if (place == PLACE_ARGUMENT && strchr(named, '[') != NULL && !is_quoted(text, p))
		strbuf_addf(out, "'%s'", named); /* the shell would match it against file names */
	else
		strbuf_add(out, named);
}

void
host_names_add_text(struct strbuf *out, const char *text)
{
	const char *copied = text;

	for (const char *p = text; *p != '\0';) {
		size_t len = set_length(text, p);

		if (len == 0) {
			p++;
			continue;
		}
		strbuf_add_len(out, copied, (size_t)(p - copied));
		add_set(out, text, p, len);
		p += len;
		copied = p;
	}
	strbuf_add(out, copied);
}

char *
host_names_text(const char *text)
{
	struct strbuf out = STRBUF_INIT;

	host_names_add_text(&out, text);
	return strbuf_take(&out);
}
