/* dmg system revoke: revokes certificates, undoes that, or lists them. */
#include "revoke.h"

#include <daos_control/revocation.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "common/fd_io.h"
#include "common/hostlist.h"
#include "common/timestamp.h"
#include "common/user_file.h"
#include "security/revocation.h"
#include "wait.h"

#define NS_PER_MS 1000000ULL
#define MS_PER_S  1000

#define AT(member) offsetof(struct dmg_revoke_args, member)

const struct cli_option dmg_revoke_options[] = {
    {0, "list", CLI_BOOL, AT(list), .help = "List the revoked certificates"},
    {0, "undo", CLI_BOOL, AT(undo), .help = "Accept these certificates again"},
    {'f', "force", CLI_BOOL, AT(force),
     .help = "Revoke a certificate of another CA, or one that a non-replica server uses"},
    CLI_OPTIONS_END,
};

const struct cli_word dmg_revoke_words[] = {
    {.name       = "certificate",
     .offset     = AT(certificates),
     .rest       = true,
     .help       = "A certificate file, or a serial number in hexadecimal digits",
     .value_name = "CERT"},
    {0},
};

static int
fail(struct cli_error *e, int r, const struct daosctl_error *error)
{
	return dmg_failed(e, r, error, "system revoke");
}

/* ---- the list ---- */

static const char *
time_text(const struct daosctl_revocation *entry, char text[TIMESTAMP_SIZE])
{
	timestamp_utc((entry->time_ms - entry->time_ms % MS_PER_S) * NS_PER_MS, text);
	return text;
}

static void
write_list(struct cli_json *j, const void *data)
{
	const struct daosctl_revocations *list = data;
	char                              time[TIMESTAMP_SIZE];

	cli_json_object(j);
	cli_json_key(j, "revoked");
	cli_json_array(j);
	for (size_t i = 0; i < list->n; i++) {
		cli_json_object(j);
		cli_json_set_string(j, "serial", list->v[i].serial);
		cli_json_set_string(j, "name", list->v[i].name);
		cli_json_set_string(j, "key_id", list->v[i].key_id);
		cli_json_set_string(j, "time", time_text(&list->v[i], time));
		cli_json_set_string(j, "revoked_by", list->v[i].revoked_by);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_object_end(j);
}

static int
print_list(struct cli_call *call, const struct daosctl_revocations *list, struct cli_error *e)
{
	static const char *const titles[] = {"Serial", "Name", "Covers", "Revoked", "By"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));
	char                                         time[TIMESTAMP_SIZE];

	if (list->n == 0) {
		cli_print(call, "No certificate is revoked.\n");
		return 0;
	}
	if (t == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	for (const struct daosctl_revocation *c = list->v; c < list->v + list->n; c++) {
		cli_table_row(t);
		cli_table_cell(t, 0, "%s", c->serial);
		cli_table_cell(t, 1, "%s", str_empty(c->name) ? "-" : c->name);
		cli_table_cell(t, 2, "%s", str_empty(c->key_id) ? "serial" : "key");
		cli_table_cell(t, 3, "%s", time_text(c, time));
		cli_table_cell(t, 4, "%s", c->revoked_by);
	}
	return dmg_print_table(call, t, "", e);
}

static int
list_revoked(struct cli_call *call, struct cli_error *e)
{
	struct daosctl_revocations list;
	struct daosctl_error       error;
	int r = daosctl_system_list_revoked(dmg_control(call), &list, &error);

	if (r != 0)
		return fail(e, r, &error);
	r = print_list(call, &list, e);
	if (r == 0)
		cli_print_envelope(call, write_list, &list, NULL);
	daosctl_revocations_fini(&list);
	return r;
}

/* ---- changes ---- */

static void
write_result(struct cli_json *j, const void *data)
{
	const struct daosctl_revoke_resp *resp = data;

	cli_json_object(j);
	cli_json_set_u64(j, "changed", resp->changed);
	cli_json_set_string_array(j, "unreached", resp->unreached, resp->n_unreached);
	cli_json_set_string_array(j, "unsupported", resp->unsupported, resp->n_unsupported);
	cli_json_object_end(j);
}

static void
warn_of(const char *const *hosts, size_t n, const char *what)
{
	_cleanup_(freep) char *text = NULL;
	struct hostset        *set  = NULL;

	if (n == 0)
		return;
	if (hostset_new(&set) == 0) {
		for (size_t i = 0; i < n; i++)
			(void)hostset_insert(set, hosts[i],
					     NULL); /* the JSON output has them all */
		text = hostset_text(set);
	}
	cli_notice("%s: %s", text != NULL ? text : hosts[0], what);
	(void)hostset_free(set);
}

/* A certificate is read several times, so one from standard input or a pipe is copied first. */
struct copy {
	int  fd;
	char path[32]; /* empty if the argument is used as it is */
};

struct arguments {
	const char **v;
	struct copy *copies;
	size_t       n;
};

static void
arguments_fini(struct arguments *list)
{
	for (size_t i = 0; i < list->n; i++)
		if (list->copies[i].path[0] != '\0')
			close(list->copies[i].fd);
	free(list->copies);
	free(list->v);
}

static int
copy_stream(const char *path, struct copy *copy)
{
	_cleanup_(freep) char *data = NULL;
	size_t                 len;
	int                    r = user_file_read(path, MIB, &data, &len);

	if (r < 0)
		return r;
	copy->fd = memfd_create("certificate", MFD_CLOEXEC);
	if (copy->fd < 0)
		return -errno;
	(void)snprintf(copy->path, sizeof(copy->path), "/proc/self/fd/%d", copy->fd);
	return fd_write_all(copy->fd, data, len);
}

static int
read_arguments(const struct dmg_revoke_args *a, struct arguments *list, struct cli_error *e)
{
	list->v      = calloc(a->certificates.n, sizeof(*list->v));
	list->copies = calloc(a->certificates.n, sizeof(*list->copies));
	if (list->v == NULL || list->copies == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	list->n = a->certificates.n;
	for (size_t i = 0; i < list->n; i++) {
		const char *text = a->certificates.v[i];
		struct stat st;
		bool        stream =
		    user_file_is_stdin(text) || (stat(text, &st) == 0 && S_ISFIFO(st.st_mode));
		int r = stream ? copy_stream(text, &list->copies[i]) : 0;

		if (r < 0)
			return cli_error_set(e, r, "cannot read %s: %s", text,
					     user_file_strerror(r));
		list->v[i] = stream ? list->copies[i].path : text;
	}
	return 0;
}

/* An error about a file starts with its path. That of a copy would tell the user nothing. */
static void
name_original(const struct dmg_revoke_args *a, const struct arguments *list,
	      struct daosctl_error *error)
{
	for (size_t i = 0; i < list->n; i++) {
		const char            *path = list->copies[i].path, *given = a->certificates.v[i];
		_cleanup_(freep) char *text = NULL;

		if (path[0] == '\0' || !str_starts(error->text, path) ||
		    error->text[strlen(path)] != ' ')
			continue;
		text = str_format("%s%s", user_file_is_stdin(given) ? "standard input" : given,
				  error->text + strlen(path));
		if (text != NULL)
			(void)snprintf(error->text, sizeof(error->text), "%s", text);
		return;
	}
}

/* Appends a line for each argument. Returns whether one of them is a bare serial number. */
static bool
describe_arguments(const struct arguments *list, struct strbuf *out)
{
	bool bare = false;

	for (size_t i = 0; i < list->n; i++) {
		struct sec_identity id;
		struct fault        f = FAULT_INIT;

		if (sec_identity_of_argument(list->v[i], &id, &f) < 0)
			strbuf_addf(out, "  %s\n", list->v[i]);
		else if (str_empty(id.key_id)) {
			strbuf_addf(out, "  serial %s (not checked)\n", id.serial);
			bare = true;
		} else
			strbuf_addf(out, "  %s, serial %s\n", id.name, id.serial);
	}
	return bare;
}

/* So that the directory of a CA does not renew or package a revoked key. */
static void
record_arguments(const struct arguments *list, bool undo)
{
	for (size_t i = 0; i < list->n; i++) {
		struct fault f = FAULT_INIT;

		if (sec_revocations_record(list->v[i], undo, &f) < 0)
			cli_notice("this change was not recorded in the directory of the CA: %s",
				   f.description);
	}
}

/* A stolen key cannot wait for the repair of the quorum, so the advice for that is left out. */
static void
explain_timeout(const struct daosctl_error *error, bool undo, struct cli_error *e)
{
	cli_error_reword(e, "system revoke failed: %.*s", (int)diag_verdict_length(error->brief),
			 error->brief);
	cli_error_add_reason(e, "some hosts may have the change");
	free(e->resolution);
	e->resolution = str_format(
	    "without a quorum, run as root on a replica: %s; then check the system: " CMD(
		"dmg system health"),
	    undo ? CMD("daos_server cert unrevoke CERT") : CMD("daos_server cert revoke CERT"));
}

static int
change(struct cli_call *call, const struct dmg_revoke_args *a, const struct arguments *list,
       struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct daosctl_revoke_req            req = {list->v, list->n, a->undo, a->force};
	struct daosctl_revoke_resp           resp;
	struct daosctl_error                 error;
	int                                  r;

	dmg_hide_delay_notices();
	r = daosctl_system_revoke(dmg_control(call), &req, &resp, &error);
	if (r != 0) {
		name_original(a, list, &error);
		(void)fail(e, r, &error);
		if (error.fault_code == FAULT_CLIENT_RPC_TIMEOUT)
			explain_timeout(&error, a->undo, e);
		return r;
	}
	record_arguments(list, a->undo);
	if (resp.changed == 0)
		strbuf_addf(&out, "Nothing changed: %s.\n",
			    a->undo ? "this certificate is not revoked" : "already revoked");
	else
		strbuf_addf(&out, "%s %u %s%s.\n", a->undo ? "Undid" : "Revoked", resp.changed,
			    a->undo ? "revocation" : "certificate", resp.changed == 1 ? "" : "s");
	if (!a->undo && describe_arguments(list, &out)) {
		dmg_add_warning(
		    call, &out,
		    "A serial number alone cannot be checked: a mistyped one locks nobody out.");
		strbuf_addf(
		    &out,
		    "Compare it with serial= in " CMD_NAME("dmg system events") ", or with: " CMD(
			"openssl x509 -noout -serial -in FILE") "\n");
	}
	r = dmg_print_text(call, &out, e);
	warn_of(resp.unreached, resp.n_unreached,
		"not confirmed; this host gets the change as soon as it can reach the replicas");
	warn_of(resp.unsupported, resp.n_unsupported,
		"this release has no revocation and accepts revoked certificates; upgrade it");
	cli_print_envelope(call, write_result, &resp, NULL);
	daosctl_revoke_resp_fini(&resp);
	return r;
}

int
dmg_system_revoke(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_revoke_args              *a    = args;
	_cleanup_(arguments_fini) struct arguments list = {0};

	if (a->list && (a->undo || a->force))
		return dmg_incompatible(e, "list", a->undo ? "undo" : "force");
	if (a->list != (a->certificates.n == 0))
		return cli_error_set(e, -EINVAL,
				     "give either --list, or certificate files or serial numbers");
	if (a->list)
		return list_revoked(call, e);
	return read_arguments(a, &list, e) ?: change(call, a, &list, e);
}
