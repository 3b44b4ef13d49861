/*
 * What the state of the regions means.
 */
#include "pmem_state.h"

#include "common/advice.h"
#include "common/str.h"

#define ALIGN (2 * MIB)

/* The least common multiple of the region's alignment and one huge page on each module. */
static uint64_t
size_unit(const struct pmem_region *r)
{
	uint64_t stripe = ALIGN * MAX(r->ways, 1), unit = stripe;

	while (r->align > 0 && unit % r->align != 0)
		unit += stripe;
	return unit;
}

static enum pbin_scm_state
region_state(const struct pmem_region *r)
{
	if (!r->persistent)
		return PBIN_SCM_UNKNOWN_MODE;
	if (!r->interleaved)
		return PBIN_SCM_NOT_INTERLEAVED;
	if (!r->healthy)
		return PBIN_SCM_NOT_HEALTHY;
	/* labels take a little of a region that is otherwise free */
	if (r->available >= size_unit(r) && r->available + r->size / 64 >= r->size)
		return PBIN_SCM_FREE_CAPACITY;
	/* rounding leaves less than one unit for each namespace */
	return r->available < size_unit(r) * PMEM_NAMESPACES_MAX ? PBIN_SCM_NO_FREE_CAPACITY
								 : PBIN_SCM_PARTIAL_FREE_CAPACITY;
}

struct pbin_scm_socket
dev_pmem_state(const struct pmem_region *regions, size_t n)
{
	struct pbin_scm_socket s = {.state =
					n == 0 ? PBIN_SCM_NO_REGIONS : PBIN_SCM_NO_FREE_CAPACITY};

	if (n == 1)
		s.socket_id = (struct pbin_opt_int){.set = true, .value = regions[0].socket};
	for (size_t i = 0; i < n; i++) {
		enum pbin_scm_state state = region_state(&regions[i]);

		if (state == PBIN_SCM_NO_FREE_CAPACITY)
			continue;
		s.state = state;
		if (state == PBIN_SCM_FREE_CAPACITY)
			continue;
		s.socket_id = (struct pbin_opt_int){.set = true, .value = regions[i].socket};
		break;
	}
	return s;
}

#define START_OVER                                                                                 \
	"destroy all data on the PMem: " CMD_HARM(                                                 \
	    ERASE_DEVICE,                                                                          \
	    "daos_server scm reset") "; reboot, then prepare it: " CMD_HARM(ERASE_DEVICE,          \
									    "daos_server scm "     \
									    "prepare") "; "        \
										       "reboot, "  \
										       "and "      \
										       "prepare "  \
										       "it once "  \
										       "more"

int
dev_pmem_state_check(const struct pbin_scm_socket *s, struct fault *f)
{
	static const struct {
		enum pbin_scm_state state;
		const char         *what;
		const char         *cure;
	} rows[] = {
	    {PBIN_SCM_NOT_INTERLEAVED, "is in non-interleaved mode which is unsupported",
	     START_OVER},
	    {PBIN_SCM_NOT_HEALTHY, "is unhealthy", "replace the faulty modules, then " START_OVER},
	    {PBIN_SCM_PARTIAL_FREE_CAPACITY, "only has partial capacity free",
	     "destroy all data on the PMem: " CMD_HARM(
		 ERASE_DEVICE,
		 "daos_server scm reset") "; then, without a reboot: " CMD_HARM(ERASE_DEVICE,
										"daos_server scm "
										"prepare")},
	    {PBIN_SCM_UNKNOWN_MODE, "has an unsupported persistent memory type", START_OVER},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		int r;

		if (rows[i].state != s->state)
			continue;
		r = fault_set(f, FAULT_SCM_BAD_REGION, "PMem region on socket %lld %s",
			      (long long)s->socket_id.value, rows[i].what);
		fault_advise(f, ADVICE(ERASE_DEVICE, .hosts = ADVICE_THIS_HOST), "%s",
			     rows[i].cure);
		return r;
	}
	return 0;
}

uint64_t
dev_pmem_namespace_size(const struct pmem_region *r, unsigned count)
{
	if (region_state(r) != PBIN_SCM_FREE_CAPACITY)
		return 0;
	return r->available / count / size_unit(r) * size_unit(r);
}

int
dev_pmem_verify(const struct pbin_scm_socket *s, size_t want, size_t have, struct fault *f)
{
	int r;

	if (s->state == PBIN_SCM_NO_FREE_CAPACITY && have == want)
		return 0;
	r = fault_set(f, FAULT_SCM_INVALID_P_MEM,
		      "PMem is in an invalid state: unexpected num namespaces, want %zu got %zu",
		      want, have);
	fault_advise(f, ADVICE(ERASE_DEVICE, .hosts = ADVICE_THIS_HOST), START_OVER);
	return r;
}

static bool
is_named(const struct pbin_firmware_req *req, const char *uid)
{
	vec_foreach (&req->devices, d) {
		if (str_eq_nocase(*d, uid))
			return true;
	}
	return req->devices.n == 0;
}

static bool
fits(const char *filter, const char *value)
{
	return str_empty(filter) || str_eq_nocase(filter, value);
}

/* 01.02.00.5395 may also be given as the bare number, 102005395. */
static bool
fits_revision(const char *filter, const char *revision)
{
	char   bare[32];
	size_t n = 0;

	for (const char *p = revision; p != NULL && *p != '\0' && n + 1 < sizeof(bare); p++) {
		if (*p != '.' && (n > 0 || *p != '0'))
			bare[n++] = *p;
	}
	bare[n] = '\0';
	return fits(filter, revision) || fits(filter, bare);
}

int
dev_pmem_select(const struct pbin_scm_module *modules, size_t n,
		const struct pbin_firmware_req *req, bool *chosen, struct fault *f)
{
	size_t left = 0;

	for (size_t i = 0; i < req->devices.n; i++) {
		for (size_t k = i + 1; k < req->devices.n; k++) {
			if (str_eq_nocase(req->devices.v[i], req->devices.v[k]))
				return fault_set(f, FAULT_SCM_DUPLICATES_IN_DEVICE_LIST,
						 "duplicates in PMem device list");
		}
	}
	for (size_t i = 0; i < n; i++) {
		chosen[i] = is_named(req, modules[i].uid) &&
			    fits(req->model, modules[i].part_number) &&
			    fits_revision(req->revision, modules[i].firmware_revision);
		left += chosen[i];
	}
	return left > 0 ? 0
			: fault_set(f, FAULT_SCM_NO_DEVICES_MATCH_FILTER,
				    "no PMem modules matched the filter criteria");
}
