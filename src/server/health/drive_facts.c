/* The lists are those that the hosts have sent with their other facts, so no host or drive is asked. */
#include "server/health/drive_facts.h"

#include "common/str.h"
#include "health/shared_drives.h"
#include "server/request/message.h"

/* The replica list may know a host by a second address. Its drives count at that of its ranks. */
static bool
is_second_address(const Health__SystemFacts *facts, const Health__Host *host)
{
	if (str_eq(host->address, host->facts->control_address))
		return false;
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (facts->hosts[i]->facts != NULL &&
		    str_eq(facts->hosts[i]->address, host->facts->control_address))
			return true;
	return false;
}

static int
collect(const Health__SystemFacts *facts, struct health_drives *drives)
{
	int r = 0;

	for (uint32_t i = 0; i < facts->n_hosts; i++) {
		const Health__HostFacts *host = facts->hosts[i]->facts;

		if (host == NULL || host->n_drives == 0 ||
		    is_second_address(facts, facts->hosts[i]))
			continue;
		for (size_t k = 0; r == 0 && k < host->n_drives; k++) {
			const Health__Drive *d   = host->drives[k];
			struct health_drive  one = {.model  = d->model,
						    .serial = d->serial,
						    .slot   = d->slot,
						    .host   = i,
						    .rank   = d->rank};

			r = vec_push(&drives->list, one);
		}
	}
	return r;
}

static int
add_shared(struct srv_drive_facts *memory, const struct health_drives *drives,
	   Health__SystemFacts *facts)
{
	memory->shared = srv_make_rows(drives->list.n, sizeof(Health__Drive));
	if (memory->shared == NULL)
		return -ENOMEM;
	facts->shared_drives = memory->shared;
	vec_foreach (&drives->list, drive) {
		Health__Drive *row = memory->shared[facts->n_shared_drives++];

		health__drive__init(row);
		row->rank   = drive->rank;
		row->slot   = TEXT(drive->slot);
		row->model  = TEXT(drive->model);
		row->serial = TEXT(drive->serial);
		row->host   = drive->host;
	}
	return 0;
}

static int
drop_lists(struct srv_drive_facts *memory, Health__SystemFacts *facts)
{
	memory->hosts = calloc(facts->n_hosts + 1, sizeof(*memory->hosts));
	if (memory->hosts == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < facts->n_hosts; i++) {
		if (facts->hosts[i]->facts == NULL)
			continue;
		memory->hosts[i]          = *facts->hosts[i]->facts;
		memory->hosts[i].n_drives = 0;
		facts->hosts[i]->facts    = &memory->hosts[i];
	}
	return 0;
}

int
srv_drive_facts_condense(struct srv_drive_facts *memory, Health__SystemFacts *facts)
{
	struct health_drives drives = {0};
	int                  r      = collect(facts, &drives);

	if (r == 0 && drives.list.n > 0)
		r = health_keep_shared_drives(&drives)
			?: add_shared(memory, &drives, facts)
			?: drop_lists(memory, facts);
	vec_fini(&drives.list);
	return r;
}

void
srv_drive_facts_fini(struct srv_drive_facts *memory)
{
	free(memory->hosts);
	free((void *)memory->shared);
}
