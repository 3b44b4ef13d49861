/* The command dmg system hosts, and the pools and drives of named hosts. Its JSON is the message. */
#include "host_view.h"

#include "common/error_cause.h"
#include "common/escape.h"
#include "common/ranks.h"
#include "common/vec.h"
#include "control/health/host_view.h"
#include "host_table.h"
#include "show/message_json.h"

#define INDENT 2

const struct cli_option dmg_hosts_options[] = {
    {'v', "verbose", CLI_BOOL, offsetof(struct dmg_hosts_args, verbose),
     .help = "Give each host a row of its own, also in a large system"},
    CLI_OPTIONS_END,
};

const struct cli_word dmg_hosts_words[] = {
    {.name       = "hosts",
     .offset     = offsetof(struct dmg_hosts_args, hosts),
     .help       = "A host list such as node[1-3]; shows their pools and drives too",
     .value_name = "HOSTS"},
    {0},
};

static const char *
or_dash(const char *text)
{
	return str_empty(text) ? "-" : text;
}

static int
set_ranks(struct cli_table *t, size_t column, const uint32_t *ranks, size_t n)
{
	_cleanup_(rank_set_fini) struct rank_set set = RANK_SET_INIT;
	_cleanup_(freep) char                   *text =
            rank_set_add_array(&set, ranks, n) == 0 ? rank_set_text(&set) : NULL;

	cli_table_cell(t, column, "%s", or_dash(text));
	return text != NULL ? 0 : -ENOMEM;
}

static int
add_pools(struct strbuf *out, const Admin__HostDetails *details)
{
	static const char *const titles[]              = {"Pool", "State", "Ranks", "Excluded",
							  "Service Replicas"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));
	int                                          r = t != NULL ? 0 : -ENOMEM;

	for (size_t i = 0; r == 0 && i < details->n_pools; i++) {
		const Admin__HostPool *pool = details->pools[i];

		cli_table_row(t);
		cli_table_cell(t, 0, "%s", str_empty(pool->label) ? pool->uuid : pool->label);
		cli_table_cell(t, 1, "%s", pool->condition);
		if (pool->checked) {
			r = set_ranks(t, 2, pool->ranks, pool->n_ranks)
				?: set_ranks(t, 3, pool->excluded_ranks, pool->n_excluded_ranks);
		} else {
			cli_table_cell(t, 2, "unknown");
			cli_table_cell(t, 3, "unknown");
		}
		r = r ?: set_ranks(t, 4, pool->service_ranks, pool->n_service_ranks);
	}
	return r ?: cli_table_print(t, INDENT, out);
}

static int
add_drives(struct strbuf *out, const Admin__HostDetails *details)
{
	static const char *const titles[]              = {"Rank",  "Drive", "Serial", "State",
							  "Roles", "Size",  "Free",   "Wear"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	if (t == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < details->n_drives; i++) {
		const Admin__HostDrive *drive    = details->drives[i];
		bool                    has_size = drive->total_bytes > 0;
		char                    roles[24];

		show_roles(drive->role_bits, roles, sizeof(roles));
		cli_table_row(t);
		cli_table_cell(t, 0, "%u", drive->rank);
		cli_table_cell(t, 1, "%s",
			       or_dash(str_empty(drive->pci_addr) ? drive->uuid : drive->pci_addr));
		cli_table_cell(t, 2, "%s", or_dash(drive->serial));
		cli_table_cell(t, 3, "%s", drive->state);
		cli_table_cell(t, 4, "%s", drive->role_bits != 0 ? roles : "-");
		cli_table_cell(t, 5, "%s", has_size ? dmg_size(drive->total_bytes) : "-");
		cli_table_cell(t, 6, "%s", has_size ? dmg_size(drive->free_bytes) : "-");
		if (drive->percentage_used > 0)
			cli_table_cell(t, 7, "%u%%", drive->percentage_used);
		else
			cli_table_cell(t, 7, "-");
	}
	return cli_table_print(t, INDENT, out);
}

static int
add_details(struct strbuf *out, Admin__HostSummary *host)
{
	_cleanup_(freep) char    *name    = dmg_brief_hosts(&host, 1);
	const Admin__HostDetails *details = host->details;
	const char               *none    = host->nvme != NULL ? " none" : " unknown";
	int                       r       = 0;

	if (name == NULL)
		return -ENOMEM;
	escape_addf(out, "\nPools on %s:%s\n", name, details->n_pools > 0 ? "" : " none");
	if (details->n_pools > 0)
		r = add_pools(out, details);
	escape_addf(out, "\nDrives of %s:%s\n", name, details->n_drives > 0 ? "" : none);
	return r == 0 && details->n_drives > 0 ? add_drives(out, details) : r;
}

static bool
has_joined_rank(const Admin__HostSummary *host)
{
	for (size_t i = 0; i < host->n_ranks; i++)
		if (str_eq(host->ranks[i]->condition, "joined"))
			return true;
	return false;
}

/* The state of a host without a running rank explains its dashes. */
static int
warn_of_gaps(const Admin__HostView *view)
{
	VEC(Admin__HostSummary *) unread = {0};
	_cleanup_(freep) char *names     = NULL;
	bool                   unchecked = false;
	int                    r         = 0;

	for (size_t i = 0; r == 0 && i < view->n_hosts; i++) {
		unchecked |= view->hosts[i]->unchecked_pool_count > 0;
		if (!str_empty(view->hosts[i]->storage_error) && has_joined_rank(view->hosts[i]))
			r = vec_push(&unread, view->hosts[i]);
	}
	names = unread.n > 0 ? dmg_brief_hosts(unread.v, unread.n) : NULL;
	if (names != NULL)
		cli_notice("the storage of %s could not be read%s: %s", names,
			   unread.n > 1 ? "; the first error" : "", unread.v[0]->storage_error);
	if (unchecked)
		cli_notice("some pools did not answer, so it is not certain which hosts they use; "
			   "see " CMD_NAME("dmg pool list"));
	vec_fini(&unread);
	return r;
}

static int
print_view(const struct cli_call *call, const struct dmg_hosts_args *a, const Admin__HostView *view,
	   struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	dmg_add_host_table(&out, view, !a->verbose && a->hosts == NULL);
	for (size_t i = 0; i < view->n_hosts; i++)
		if (view->hosts[i]->details != NULL && add_details(&out, view->hosts[i]) < 0)
			out.error = -ENOMEM;
	return dmg_print_text(call, &out, e);
}

int
dmg_system_hosts(struct cli_call *call, void *args, struct cli_error *e)
{
	_cleanup_(ctl_reply_freep) ProtobufCMessage *reply = NULL;
	const struct dmg_hosts_args                 *a     = args;
	const Admin__HostView                       *view;
	struct daosctl_error                         error;
	int                                          r = cli_refuse_extra(call, e);

	if (r != 0)
		return r;
	r = ctl_host_view_read(dmg_control(call), a->hosts, &reply, &error);
	if (r != 0) {
		(void)dmg_error(e, r, &error);
		cli_error_wrap(e, "%s failed", call->command->path);
		if (r == -EHOSTUNREACH)
			e->cause = CAUSE_UNREACHABLE;
		return r;
	}
	view = (const Admin__HostView *)reply;
	r    = call->json ? 0 : print_view(call, a, view, e);
	if (r == 0 && warn_of_gaps(view) < 0)
		r = cli_error_set(e, -ENOMEM, "out of memory");
	cli_print_envelope(call, show_message_json, view, e);
	return r;
}
