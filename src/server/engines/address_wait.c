/*
 * An engine whose fabric interface has no address yet, as with DHCP or a late subnet manager. Its start
 * fails with that cause, and is repeated when the address arrives. So the wait holds up neither the
 * database, nor the other engines, nor a command. Where a provider may work without an IPv4 address, the
 * engine is tried first.
 */
#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "common/service_notify.h"
#include "server/engines/engines_private.h"

/* The worst address among the engine's interfaces, and that interface. An error is no reason to wait. */
static enum hw_address
read_address(const struct srv_engines *s, unsigned idx, char name[IFNAMSIZ])
{
	_cleanup_(freep) char *list  = strdup(s->cfg->engines[idx].fabric.fabric_iface ?: "");
	enum hw_address        worst = HW_ADDRESS_IPV4;

	name[0] = '\0';
	for (char *rest = list; !str_empty(rest);) {
		const char     *each = str_trim(strsep(&rest, ","));
		enum hw_address found;

		if (hw_address_read(each, &found) == 0 && found < worst) {
			worst = found;
			(void)snprintf(name, IFNAMSIZ, "%s", each);
		}
	}
	return worst;
}

static bool
needs_address(const struct cfg_engine *engine)
{
	const char *provider = engine->fabric.provider ?: "";

	return str_starts(provider, "ofi+tcp") || str_starts(provider, "ofi+verbs");
}

static void
show_status(const struct srv_engines *s)
{
	_cleanup_(strbuf_fini) struct strbuf names = STRBUF_INIT;

	for (size_t i = 0; i < s->cfg->n_engines; i++)
		if (s->address_waits[i].is_waiting)
			strbuf_addf(&names, "%s%s of engine %zu", names.len > 0 ? ", " : "",
				    s->cfg->engines[i].fabric.fabric_iface, i);
	service_notify_status(names.len > 0 ? "waiting for a fabric address" : NULL,
			      strbuf_str(&names));
}

void
srv_address_wait_cancel(struct srv_engines *s, unsigned idx)
{
	bool was_waiting = s->address_waits[idx].is_waiting;

	s->address_waits[idx] = (struct srv_address_wait){0};
	if (!was_waiting)
		return;
	srv_cause_set(&s->causes[idx], ""); /* it promises a start */
	show_status(s);
}

int
srv_address_wait_on_launch(struct har_instance *i, struct fault *f, void *arg)
{
	struct srv_engines *s   = arg;
	unsigned            idx = har_instance_index(i);
	char                name[IFNAMSIZ];
	enum hw_address     found = read_address(s, idx, name);

	if (found == HW_ADDRESS_IPV4)
		return 0;
	s->address_waits[idx].wanted = found == HW_ADDRESS_NONE ? HW_ADDRESS_IPV6 : HW_ADDRESS_IPV4;
	if (found != HW_ADDRESS_NONE || !needs_address(&s->cfg->engines[idx]))
		return 0;
	return fault_plain(f, -EADDRNOTAVAIL, "fabric interface \"%s\" has no IPv4 address", name);
}

static void
start_if_arrived(struct srv_engines *s, unsigned idx)
{
	const struct srv_address_wait *wait = &s->address_waits[idx];
	char                           name[IFNAMSIZ];

	if (!wait->is_waiting || read_address(s, idx, name) < wait->wanted)
		return;
	log_notice("the fabric address of engine %u has arrived", idx);
	srv_address_wait_cancel(s, idx);
	har_instance_request_restart(har_harness_get(s->harness, idx));
}

void
srv_address_wait_on_failed_start(struct srv_engines *s, unsigned idx)
{
	char notice[200];
	char cause[sizeof(notice) + sizeof(s->causes[idx].text) + 2];

	if (s->address_waits[idx].wanted == HW_ADDRESS_NONE)
		return;
	s->address_waits[idx].is_waiting = true;
	(void)snprintf(notice, sizeof(notice),
		       "engine %u waits for an address on %s, and then starts by itself", idx,
		       s->cfg->engines[idx].fabric.fabric_iface);
	log_notice("%s", notice);
	(void)snprintf(cause, sizeof(cause), "%s; %s", s->causes[idx].text, notice);
	srv_cause_set(&s->causes[idx], cause);
	show_status(s);
	start_if_arrived(s, idx); /* while the engine was trying */
}

void
srv_engines_addresses_changed(struct srv_engines *s)
{
	for (unsigned i = 0; i < s->cfg->n_engines; i++)
		start_if_arrived(s, i);
}
