/*
 * dmg pool: access control lists.
 */
#include <stdio.h>
#include <string.h>

#include "common/acl.h"
#include "common/der.h"
#include "common/user_file.h"
#include "pool.h"

static void
write_acl(struct cli_json *j, const void *data)
{
	const struct daosctl_acl *acl = data;

	cli_json_object(j);
	cli_json_key(j, "ACL");
	cli_json_object(j);
	cli_json_set_strings(j, "entries", acl->entries, acl->n_entries);
	cli_json_set_string(j, "owner_user", acl->owner);
	cli_json_set_string(j, "owner_group", acl->owner_group);
	cli_json_object_end(j);
	cli_json_object_end(j);
}

/* The printed form. The list only borrows. */
static char *
text_of(const struct daosctl_acl *from, bool verbose)
{
	struct acl acl = {.owner       = (char *)(uintptr_t)from->owner,
			  .owner_group = (char *)(uintptr_t)from->owner_group};

	acl.entries.v = (char **)(uintptr_t)from->entries;
	acl.entries.n = from->n_entries;
	return acl_format(&acl, verbose);
}

/* A list that could not be had: what a service refused comes with an empty one. */
static int
refused(struct cli_call *call, int r, const struct daosctl_error *error, struct cli_error *e)
{
	static const struct daosctl_acl none = {.owner = "", .owner_group = ""};

	(void)dmg_error(e, r, error);
	if (call->json && r == -EREMOTEIO && error->fault_code != FAULT_CLIENT_RPC_TIMEOUT)
		cli_print_envelope(call, write_acl, &none, e);
	return r;
}

/* Prints a changed list below a line about the change. */
static int
show_change(struct cli_call *call, const char *what, const char *pool, int r,
	    struct daosctl_acl *acl, const struct daosctl_error *error, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out  = STRBUF_INIT;
	_cleanup_(freep) char               *text = NULL;

	if (r != 0) {
		(void)refused(call, r, error, e);
		if (!call->json)
			cli_error_wrap(e, "%s command failed", what);
		return r;
	}
	text = text_of(acl, false);
	strbuf_addf(&out, "%s command succeeded, ID: %s\n%s", what, pool, text ? text : "");
	cli_print_envelope(call, write_acl, acl, NULL);
	daosctl_acl_fini(acl);
	return text == NULL ? cli_error_set(e, -ENOMEM, "out of memory")
			    : dmg_print_text(call, &out, e);
}

/* ---- get ---- */

static int
write_file(const struct dmg_acl_args *a, const char *text, struct cli_error *e)
{
	int r = user_file_write(a->file, text, strlen(text), !a->force);

	if (r == -EEXIST)
		return cli_error_set(e, r, "file already exists: %s", a->file);
	return r == 0 ? 0 : cli_error_set(e, r, "unable to write %s: %s", a->file, strerror(-r));
}

int
dmg_pool_get_acl(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_acl_args           *a    = args;
	_cleanup_(freep) char               *text = NULL;
	_cleanup_(strbuf_fini) struct strbuf line = STRBUF_INIT;
	struct daosctl_acl                   acl;
	struct daosctl_error                 error;
	int r = daosctl_pool_get_acl(dmg_control(call), a->pool.s, &acl, &error);

	if (r != 0) {
		(void)refused(call, r, &error, e);
		if (!call->json)
			cli_error_wrap(e, "Pool-get-ACL command failed");
		return r;
	}
	text = text_of(&acl, a->verbose);
	cli_print_envelope(call, write_acl, &acl, NULL);
	daosctl_acl_fini(&acl);
	if (text == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	if (call->json && !str_empty(a->file))
		cli_print_notice("--outfile is not written with --json: redirect standard output");
	if (call->json || str_empty(a->file)) {
		cli_print(call, text);
		return 0;
	}
	r = write_file(a, text, e);
	if (r != 0 || user_file_is_stdout(a->file))
		return r;
	strbuf_addf(&line, "Wrote ACL to output file: %s\n", a->file);
	return dmg_print_text(call, &line, e);
}

/* ---- change ---- */

int
dmg_read_acl_file(const char *path, struct acl *ret, struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	int          r = acl_read_file(path, ret, &f);

	if (r != 0)
		(void)cli_error_from_fault(e, r, &f);
	if (r == -EBADMSG || r == -E2BIG)
		e->daos_status = -DER_INVAL;
	return r;
}

/* Sends the entries of a file, or the one of the command line. */
static int
send_entries(struct cli_call *call, const struct dmg_acl_args *a,
	     int (*send)(struct daosctl *, const char *, const char *const *, size_t,
			 struct daosctl_acl *, struct daosctl_error *),
	     const char *what, struct cli_error *e)
{
	struct acl           from  = {0};
	bool                 one   = str_empty(a->file);
	const char *const   *v     = &a->entry;
	struct daosctl_error error = {0};
	struct daosctl_acl   acl;
	int                  r = one ? 0 : dmg_read_acl_file(a->file, &from, e);

	if (r != 0)
		return r;
	if (!one)
		v = (const char *const *)from.entries.v;
	r = send(dmg_control(call), a->pool.s, v, one ? 1 : from.entries.n, &acl, &error);
	acl_fini(&from);
	return show_change(call, what, a->pool.s, r, &acl, &error, e);
}

int
dmg_pool_overwrite_acl(struct cli_call *call, void *args, struct cli_error *e)
{
	return send_entries(call, args, daosctl_pool_overwrite_acl, "Pool-overwrite-ACL", e);
}

int
dmg_pool_update_acl(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_acl_args *a = args;

	if (str_empty(a->file) == str_empty(a->entry))
		return cli_error_set(e, -EINVAL, "either ACL file or entry parameter is required");
	return send_entries(call, a, daosctl_pool_update_acl, "Pool-update-ACL", e);
}

int
dmg_pool_delete_acl(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_acl_args *a     = args;
	struct daosctl_error       error = {0};
	struct daosctl_acl         acl;
	int r = daosctl_pool_delete_acl(dmg_control(call), a->pool.s, a->principal, &acl, &error);

	return show_change(call, "Pool-delete-ACL", a->pool.s, r, &acl, &error, e);
}
