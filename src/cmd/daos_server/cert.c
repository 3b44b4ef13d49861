/*
 * `daos_server cert`: options and output. All commands but `revoke` and `unrevoke` print the same listing, read
 * from the files, also after a failure. The security module does the work.
 */
#include "cert.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>

#include "cli/json.h"
#include "cli/table.h"
#include "common/fs.h"
#include "common/user_file.h"
#include "common/vec.h"
#include "security/authority.h"
#include "security/inspect.h"
#include "server/revocation/local.h"

int
ds_cert_parse_days(const char *value, void *target, struct strbuf *why)
{
	uint32_t *days = target;

	if (str_to_u32(value, 10, days) == 0 && *days >= 1 && *days <= SEC_AUTHORITY_MAX_DAYS)
		return 0;
	strbuf_addf(why, "expected a number from 1 to %d", SEC_AUTHORITY_MAX_DAYS);
	return -EINVAL;
}

#define OPTION_DAYS                                                                                \
	{.long_name  = "days",                                                                     \
	 .type       = CLI_CUSTOM,                                                                 \
	 .offset     = offsetof(struct ds_cert_args, days),                                        \
	 .help       = "Days of validity from now (default: 1095)",                                \
	 .kind       = "number",                                                                   \
	 .value_name = "N",                                                                        \
	 .parse      = ds_cert_parse_days}

#define OPTION_KEY                                                                                 \
	{.long_name = "key",                                                                       \
	 .type      = CLI_STRING,                                                                  \
	 .offset    = offsetof(struct ds_cert_args, key_type),                                     \
	 .help =                                                                                   \
	     "Type of new keys, rsa:BITS or ec:CURVE (default: " SEC_AUTHORITY_DEFAULT_KEY ")",    \
	 .value_name = "TYPE"}

const struct cli_option ds_cert_create_options[] = {OPTION_KEY, OPTION_DAYS, CLI_OPTIONS_END};
const struct cli_option ds_cert_issue_options[]  = {
    {.long_name  = "role",
      .type       = CLI_STRING,
      .offset     = offsetof(struct ds_cert_args, role),
      .required   = true,
      .help       = "One of admin, viewer, pools, agent and server",
      .value_name = "ROLE"},
    {.long_name  = "name",
      .type       = CLI_STRING,
      .offset     = offsetof(struct ds_cert_args, name),
      .required   = true,
      .help       = "Name of the holder, and of the files NAME.crt and NAME.key",
      .value_name = "NAME"},
    {.long_name  = "pool-prefix",
      .type       = CLI_STRING,
      .offset     = offsetof(struct ds_cert_args, pool_prefix),
      .help       = "For the role pools: how the labels of the holder's pools begin",
      .value_name = "PREFIX"},
    {.long_name  = "request",
      .type       = CLI_STRING,
      .offset     = offsetof(struct ds_cert_args, request),
      .help       = "Certify the key of this signing request instead of a new one",
      .value_name = "FILE"},
    OPTION_KEY,
    OPTION_DAYS,
    CLI_OPTIONS_END,
};
const struct cli_option ds_cert_renew_options[] = {
    OPTION_DAYS,
    {.long_name  = "name",
     .type       = CLI_STRING,
     .offset     = offsetof(struct ds_cert_args, name),
     .help       = "Renew only NAME.crt, which cert issue has written",
     .value_name = "NAME"},
    CLI_OPTIONS_END,
};

const struct cli_word ds_cert_dir_words[] = {
    {.name     = "DIR",
     .offset   = offsetof(struct ds_cert_args, path),
     .required = true,
     .help     = "Directory of the CA"},
    {0},
};
const struct cli_word ds_cert_show_words[] = {
    {.name   = "PATH",
     .offset = offsetof(struct ds_cert_args, path),
     .help   = "File or directory (default: the files in transport_config)"},
    {0},
};

const struct cli_word ds_cert_revoke_words[] = {
    {.name     = "CERT",
     .offset   = offsetof(struct ds_cert_args, path),
     .required = true,
     .help     = "Certificate file or serial number"},
    {0},
};

struct row {
	char                *path;
	const char          *action;
	struct sec_cert_info info;
	bool                 revoked;
};

struct listing {
	VEC(struct row) rows;
	const char            *action; /* of the file being added; NULL for `cert show` */
	const char            *dir;    /* of a renewal, as it was named */
	struct cli_error      *error;
	int                    status;
	struct sec_revocations revoked; /* as this host or the directory knows them */
};

static void
listing_fini(struct listing *l)
{
	for (size_t i = 0; i < l->rows.n; i++)
		free(l->rows.v[i].path);
	vec_fini(&l->rows);
	sec_revocations_fini(&l->revoked);
}

static const char *
state_name(const struct row *row)
{
	return row->revoked ? "revoked" : sec_validity_name(row->info.validity);
}

/* The first failure becomes the error of the command. Later ones are printed at once. */
static void
fail(struct listing *l, int err, const struct fault *f)
{
	if (l->status == 0)
		l->status = ds_error_from_fault(l->error, err, f);
	else
		cli_print_error(f->description);
}

static void
fail_path(struct listing *l, int err, const char *path)
{
	struct fault f = FAULT_INIT;

	fail(l, fault_plain(&f, err, "cannot list %s: %s", path, strerror(-err)), &f);
}

static void
add_row(const char *path, const struct sec_cert_info *info, void *arg)
{
	struct listing *l   = arg;
	struct row      row = {strdup(path), l->action, *info,
			       !info->is_ca &&
				   sec_revocations_cover(&l->revoked, info->serial, info->key_id)};
	struct fault    f   = FAULT_INIT;
	char            text[sizeof(f.description)];

	if (row.path == NULL || vec_push(&l->rows, row) < 0) {
		free(row.path);
		fail_path(l, -ENOMEM, path);
	}
	if (info->validity == SEC_VALIDITY_VALID)
		return;
	sec_inspect_warning(path, info, text, sizeof(text));
	/* An expired neighbour in a bundle does not make a creation or renewal fail. */
	if (info->validity == SEC_VALIDITY_EXPIRING || l->action != NULL)
		cli_print_notice(text);
	else
		fail(l, fault_plain(&f, -EKEYEXPIRED, "%s", text), &f);
}

static void
add_file(const char *path, const char *action, void *arg)
{
	struct listing *l = arg;
	struct fault    f = FAULT_INIT;
	int             r;

	l->action = action;
	r         = sec_inspect_file(path, add_row, l, &f);
	if (r < 0)
		fail(l, r, &f);
}

static int
is_certificate(const struct dirent *entry)
{
	return str_ends(entry->d_name, ".crt");
}

/* Adds the .crt files of `base` followed by `subdir`. A subdirectory may be missing. */
static void
add_dir(struct listing *l, const char *base, const char *subdir)
{
	_cleanup_(freep) char           *dir     = str_format("%s%s", base, subdir);
	_cleanup_(freep) struct dirent **entries = NULL;
	int          n = dir != NULL ? scandir(dir, &entries, is_certificate, alphasort) : -1;
	struct fault f = FAULT_INIT;

	if (n < 0 && (errno != ENOENT || str_empty(subdir)))
		fail_path(l, -errno, dir != NULL ? dir : base);
	if (n > 0 && sec_revocations_of_directory(dir, &l->revoked, &f) < 0)
		cli_print_notice(f.description);
	for (int i = 0; i < n; i++) {
		_cleanup_(freep) char *path = str_format("%s/%s", dir, entries[i]->d_name);

		if (path != NULL)
			add_file(path, NULL, l);
		else
			fail_path(l, -ENOMEM, dir);
		free(entries[i]);
	}
}

static void
add_configured(struct listing *l, const struct ds_config_args *args)
{
	struct cfg_server          *cfg = NULL;
	const struct cfg_transport *t;
	struct fault                f = FAULT_INIT;

	l->status = ds_load_config(args, &cfg, l->error);
	if (l->status < 0)
		return;
	t = &cfg->transport_config;
	if (t->allow_insecure || str_empty(t->ca_cert) || str_empty(t->cert)) {
		l->status = cli_error_set(
		    l->error, -ENOENT,
		    "%s uses no certificates; " MARK_FIX "name a file or directory", cfg->path);
	} else {
		srv_revocation_read_copies(cfg, &l->revoked);
		if (srv_revocation_check_file(cfg, t->cert, &f) < 0)
			fail(l, -EKEYREVOKED, &f);
		add_file(t->ca_cert, NULL, l);
		add_file(t->cert, NULL, l);
		if (!str_empty(t->client_cert_dir))
			add_dir(l, t->client_cert_dir, "");
	}
	cfg_server_free(cfg);
}

static void
write_json(struct cli_json *j, const void *data)
{
	const struct listing *l = data;

	cli_json_object(j);
	cli_json_key(j, "certificates");
	cli_json_array(j);
	for (size_t i = 0; i < l->rows.n; i++) {
		const struct row *row = &l->rows.v[i];

		cli_json_object(j);
		cli_json_set_string(j, "path", row->path);
		cli_json_set_string(j, "subject", row->info.subject);
		cli_json_set_string(j, "issuer", row->info.issuer);
		cli_json_set_string(j, "name", row->info.name);
		cli_json_set_string(j, "serial", row->info.serial);
		cli_json_set_string(j, "key_id", row->info.key_id);
		if (!str_empty(row->info.pool_prefix))
			cli_json_set_string(j, "pool_prefix", row->info.pool_prefix);
		cli_json_set_bool(j, "is_ca", row->info.is_ca);
		cli_json_set_string(j, "key_type", row->info.key_type);
		cli_json_set_string(j, "sha256", row->info.sha256);
		cli_json_set_string(j, "not_before", row->info.not_before);
		cli_json_set_string(j, "not_after", row->info.not_after);
		cli_json_set_i64(j, "days_left", row->info.days_left);
		cli_json_set_string(j, "state", state_name(row));
		if (row->action != NULL)
			cli_json_set_string(j, "action", row->action);
		cli_json_object_end(j);
	}
	cli_json_array_end(j);
	cli_json_object_end(j);
}

static int
print_listing(struct cli_call *call, const struct listing *l)
{
	const char *titles[]                           = {"File", "Subject", "Key", "Valid Until",
                                l->action != NULL ? "Action" : "State"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));
	_cleanup_(strbuf_fini) struct strbuf         out = STRBUF_INIT;

	if (l->rows.n == 0)
		return l->status;
	for (size_t i = 0; t != NULL && i < l->rows.n; i++) {
		const struct row *row = &l->rows.v[i];

		cli_table_row(t);
		cli_table_cell(t, 0, "%s", row->path);
		cli_table_cell(t, 1, "%s", row->info.subject);
		cli_table_cell(t, 2, "%s", row->info.key_type);
		cli_table_cell(t, 3, "%s", row->info.not_after);
		cli_table_cell(t, 4, "%s", row->action != NULL ? row->action : state_name(row));
	}
	if (t == NULL || cli_table_print(t, 0, &out) < 0)
		return cli_error_set(l->error, -ENOMEM, "out of memory");
	cli_print(call, strbuf_str(&out));
	cli_print_envelope(call, write_json, l, l->status < 0 ? l->error : NULL);
	return l->status;
}

static struct sec_authority_opts
authority_opts(const struct ds_cert_args *a, struct listing *l)
{
	return (struct sec_authority_opts){
	    .dir      = a->path,
	    .key_type = a->key_type != NULL ? a->key_type : SEC_AUTHORITY_DEFAULT_KEY,
	    .days     = a->days != 0 ? a->days : SEC_AUTHORITY_DEFAULT_DAYS,
	    .cb       = add_file,
	    .arg      = l,
	};
}

int
ds_cert_create(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(listing_fini) struct listing l    = {.error = e};
	struct sec_authority_opts              opts = authority_opts(args, &l);
	struct fault                           f    = FAULT_INIT;
	int                                    r    = sec_authority_create(&opts, &f);

	if (r < 0)
		fail(&l, r, &f);
	return print_listing(call, &l);
}

int
ds_cert_issue(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_cert_args             *a    = args;
	_cleanup_(listing_fini) struct listing l    = {.error = e};
	struct sec_authority_opts              opts = authority_opts(a, &l);
	struct sec_issue_opts holder = {a->role, a->name, a->request, a->pool_prefix};
	struct fault          f      = FAULT_INIT;
	char                  line[SEC_SERIAL_SIZE + 16];
	int                   r;

	if (a->request != NULL && a->key_type != NULL)
		return cli_error_set(e, -EINVAL, "--key cannot be combined with --request");
	r = sec_authority_issue(&opts, &holder, &f);
	if (r < 0)
		fail(&l, r, &f);
	r = print_listing(call, &l);
	if (r == 0 && l.rows.n > 0) {
		(void)snprintf(line, sizeof(line), "Serial: %s\n", l.rows.v[0].info.serial);
		cli_print(call, line);
	}
	return r;
}

static int
change_locally(struct cli_call *call, const struct ds_cert_args *a, bool undo, struct cli_error *e)
{
	struct cfg_server  *cfg     = NULL;
	struct fault        f       = FAULT_INIT;
	uint32_t            changed = 0;
	struct sec_identity id;
	char                line[256];
	int                 r = cli_refuse_extra(call, e) ?: ds_load_config(&a->config, &cfg, e);

	if (r < 0 || cfg == NULL)
		return r;
	r = sec_identity_of_argument(a->path, &id, &f)
		?: srv_revocation_change_locally(cfg->socket_dir, &id, undo, &changed, &f);
	(void)cfg_server_free(cfg); /* always NULL */
	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	if (sec_revocations_record(a->path, undo, &f) < 0)
		cli_print_notice(f.description);
	if (undo && changed == 0)
		return cli_error_set(e, -ENOENT, "the certificate %s is not revoked on this host",
				     id.serial);
	(void)marks_snprintf(
	    line, sizeof(line),
	    "This host refuses the certificate %s, and passes that on to the replicas.\n"
	    "Check the other hosts with " CMD("dmg system certificates") ".\n",
	    id.serial);
	cli_print(call, undo ? "This host accepts the certificate again, and passes that on to the "
			       "replicas.\n"
			     : line);
	return 0;
}

int
ds_cert_revoke(struct cli_call *call, void *args, struct cli_error *e)
{
	return change_locally(call, args, false, e);
}

int
ds_cert_unrevoke(struct cli_call *call, void *args, struct cli_error *e)
{
	return change_locally(call, args, true, e);
}

/* Only the administrator knows whether a holder is to keep the access, so it is not prolonged. */
static void
warn_if_issued(const char *path, const struct sec_cert_info *info, void *arg)
{
	const struct listing                *l    = arg;
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	vec_foreach (&l->rows, row)
		if (str_eq(row->path, path))
			return;
	if (info->is_ca || sec_revocations_cover(&l->revoked, info->serial, info->key_id))
		return;
	strbuf_addf(&text, "%s was not renewed, and %s %s", path,
		    info->validity == SEC_VALIDITY_EXPIRED ? "has expired at" : "is valid until",
		    info->not_after);
	if (!str_empty(info->name))
		strbuf_addf(&text,
			    "; " MARK_FIX
			    "if its holder still needs it, renew it, and hand it out with "
			    "daosCA.crt: " CMD("daos_server cert renew " ARG " --name " OPT_ARG),
			    l->dir, info->name);
	cli_print_notice(strbuf_str(&text));
}

/* The other certificates beside the CA's, which is the first row. */
static void
warn_of_issued(struct listing *l)
{
	_cleanup_(freep) char           *dir     = strdup(l->rows.v[0].path);
	_cleanup_(freep) struct dirent **entries = NULL;
	struct fault                     f       = FAULT_INIT;
	int                              n;

	if (dir == NULL)
		return;
	*strrchr(dir, '/') = '\0';
	(void)sec_revocations_of_directory(dir, &l->revoked, &f); /* the renewal has read them */
	n = scandir(dir, &entries, is_certificate, alphasort);
	for (int i = 0; i < n; i++) {
		_cleanup_(freep) char *path = str_format("%s/%s", dir, entries[i]->d_name);

		if (path != NULL && sec_inspect_file(path, warn_if_issued, l, &f) < 0)
			cli_print_notice(f.description);
		free(entries[i]);
	}
}

int
ds_cert_renew(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_cert_args             *a    = args;
	_cleanup_(listing_fini) struct listing l    = {.error = e, .dir = a->path};
	struct sec_authority_opts              opts = authority_opts(a, &l);
	struct fault                           f    = FAULT_INIT;
	int                                    r;

	r = a->name != NULL ? sec_authority_renew_issued(&opts, a->name, &f)
			    : sec_authority_renew(&opts, &f);
	if (r < 0)
		fail(&l, r, &f);
	else if (a->name == NULL && l.rows.n > 0)
		warn_of_issued(&l);
	return print_listing(call, &l);
}

int
ds_cert_show(struct cli_call *call, void *args, struct cli_error *e)
{
	static const char *const   subdirs[]     = {"", "/clients", "/certs", "/certs/clients"};
	const struct ds_cert_args *a             = args;
	_cleanup_(listing_fini) struct listing l = {.error = e};

	if (a->path == NULL)
		add_configured(&l, &a->config);
	else if (user_file_is_stdin(a->path) || !fs_is_dir(a->path))
		add_file(a->path, NULL, &l);
	else
		for (size_t i = 0; i < ARRAY_SIZE(subdirs); i++)
			add_dir(&l, a->path, subdirs[i]);
	if (a->path != NULL && l.status == 0 && l.rows.n == 0)
		return cli_error_set(e, -ENOENT, "%s has no .crt file", a->path);
	return print_listing(call, &l);
}
