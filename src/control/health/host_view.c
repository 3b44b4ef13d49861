/*
 * Turns the health facts, which are ordered by rank and by pool, into a row for each host. The pools and
 * the storage of the rows are in host_pools.c and host_storage.c.
 */
#include "control/health/host_view.h"

#include <daos_control/system_health.h>
#include <string.h>

#include "control/health/host_view_private.h"
#include "control/maintenance/planned_work.h"

void *
ctl_host_view_message(struct ctl_host_view *v, const ProtobufCMessageDescriptor *type)
{
	void *message = ctl_arena_alloc(v->memory, 1, type->sizeof_message);

	if (message != NULL)
		protobuf_c_message_init(type, message);
	return message;
}

/* The replica list may know a host by another address than its ranks do. */
static bool
is_alias(const Health__SystemFacts *facts, const Health__Host *host)
{
	if (host->facts == NULL || str_eq(host->facts->control_address, host->address))
		return false;
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (str_eq(facts->hosts[i]->address, host->facts->control_address))
			return true;
	return false;
}

static Admin__HostSummary *
new_row(struct ctl_host_view *v, const Health__Host *host, size_t n_ranks, bool is_named)
{
	Admin__HostSummary *row = ctl_host_view_message(v, &admin__host_summary__descriptor);

	if (row == NULL)
		return NULL;
	row->address = host->address;
	row->version = host->daos26_version;
	if (host->facts != NULL) {
		row->hostname        = host->facts->hostname;
		row->project_version = host->facts->release;
		row->boot_id         = host->facts->boot_id;
		row->boot_time       = host->facts->boot_time;
		if (!str_empty(host->facts->version))
			row->version = host->facts->version;
	}
	row->ranks = ctl_arena_alloc(v->memory, n_ranks, sizeof(Admin__HostRank *));
	if (is_named)
		row->details = ctl_host_view_message(v, &admin__host_details__descriptor);
	return row;
}

/* `named` is NULL for all hosts. The evaluation has checked that each rank has a host. */
static int
add_rows(struct ctl_host_view *v, const bool *named)
{
	const Health__SystemFacts *facts = v->facts;
	size_t *n_ranks = ctl_arena_alloc(v->memory, facts->n_hosts + 1, sizeof(*n_ranks));

	v->rows = ctl_arena_alloc(v->memory, facts->n_hosts + 1, sizeof(Admin__HostSummary *));
	if (n_ranks == NULL || v->rows == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < facts->n_ranks; i++)
		n_ranks[facts->ranks[i]->host]++;
	for (size_t i = 0; i < facts->n_hosts; i++)
		if ((named == NULL || named[i]) &&
		    (n_ranks[i] > 0 || !is_alias(facts, facts->hosts[i])))
			v->rows[i] = new_row(v, facts->hosts[i], n_ranks[i], named != NULL);
	return ctl_arena_error(v->memory);
}

static int
add_ranks(struct ctl_host_view *v)
{
	for (size_t i = 0; i < v->facts->n_ranks; i++) {
		const Health__Rank *from = v->facts->ranks[i];
		Admin__HostSummary *row  = v->rows[from->host];
		Admin__HostRank    *rank;

		if (row == NULL)
			continue;
		rank = ctl_host_view_message(v, &admin__host_rank__descriptor);
		if (rank == NULL)
			return -ENOMEM;
		rank->rank                 = from->rank;
		rank->state                = from->state;
		rank->condition            = TEXT(v->conditions->ranks[i]);
		rank->fault_domain         = from->fault_domain;
		row->ranks[row->n_ranks++] = rank;
	}
	return 0;
}

static int
add_maintenance(struct ctl_host_view *v, const Admin__Reservation *reservation)
{
	for (size_t i = 0; reservation_is_for_host(reservation) && i < v->facts->n_hosts; i++) {
		Admin__HostMaintenance *m;

		if (v->rows[i] == NULL || !str_eq(v->rows[i]->address, reservation->name))
			continue;
		m = ctl_host_view_message(v, &admin__host_maintenance__descriptor);
		if (m == NULL)
			return -ENOMEM;
		m->kind                 = TEXT(ctl_reservation_kind(reservation));
		m->state                = TEXT(ctl_reservation_state(reservation));
		m->owner                = reservation->owner;
		m->reason               = reservation->reason;
		v->rows[i]->maintenance = m;
		break;
	}
	return 0;
}

/* Numbers count by their value: 10.0.0.9 comes before 10.0.0.10. */
static int
compare_addresses(const void *a, const void *b)
{
	return strverscmp((*(Admin__HostSummary *const *)a)->address,
			  (*(Admin__HostSummary *const *)b)->address);
}

/* Afterwards the rows are no longer indexed like the hosts. */
static int
export_view(struct ctl_host_view *v, ProtobufCMessage **ret)
{
	Admin__HostView view = ADMIN__HOST_VIEW__INIT;

	view.hosts = v->rows;
	for (size_t i = 0; i < v->facts->n_hosts; i++)
		if (v->rows[i] != NULL)
			view.hosts[view.n_hosts++] = v->rows[i];
	qsort((void *)view.hosts, view.n_hosts, sizeof(Admin__HostSummary *), compare_addresses);
	return ctl_arena_error(v->memory) ?: ctl_take_reply(&view.base, (void *)ret);
}

static int
build_view(struct daosctl *c, struct ctl_host_view *v, const bool *named, ProtobufCMessage **ret,
	   struct daosctl_error *e)
{
	int r = add_rows(v, named) ?: add_ranks(v) ?: ctl_host_view_add_pools(v);

	for (size_t i = 0; r == 0 && i < v->facts->n_reservations; i++)
		r = add_maintenance(v, v->facts->reservations[i]);
	if (r != 0)
		return ctl_error_set(e, r, "%s", strerror(-r));
	r = ctl_host_view_add_storage(c, v, e);
	if (r != 0)
		return r;
	r = export_view(v, ret);
	return r != 0 ? ctl_error_set(e, r, "%s", strerror(-r)) : 0;
}

int
ctl_host_view_read(struct daosctl *c, const char *hosts, ProtobufCMessage **ret,
		   struct daosctl_error *e)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena                       *memory     = NULL;
	_cleanup_(daosctl_health_report_fini) struct daosctl_health_report report     = {0};
	_cleanup_(health_conditions_fini) struct health_conditions         conditions = {0};
	struct ctl_collection                                              x     = {.context = c};
	Health__SystemFacts                                               *facts = NULL;
	bool                                                              *named = NULL;
	int r = daosctl_load_hosts(c, e);

	if (r != 0)
		return r;
	r        = ctl_arena_new(&memory);
	x.memory = memory;
	if (r == 0)
		r = ctl_collect_facts(&x, &facts);
	if (r != 0)
		return ctl_error_set(e, r, "%s", strerror(-r));
	if (!facts->has_database)
		return ctl_error_set(e, facts->no_answer ? -EHOSTUNREACH : -ENODATA,
				     "%s; " MARK_FIX "see why: " CMD("dmg system health"),
				     facts->no_answer ? "no server answers"
						      : "no system database could be read");
	r = ctl_judge_facts(c, facts, NULL, &report, &conditions, e);
	if (r == 0 && hosts != NULL)
		r = ctl_select_hosts(c, memory, hosts, facts, &named, e);
	if (r != 0)
		return r;
	return build_view(c, &(struct ctl_host_view){memory, facts, &conditions}, named, ret, e);
}
