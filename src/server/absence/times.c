/* The leader knows only the settings of its own host. The settings must be equal on all hosts anyway. */
#include "server/absence/times.h"

#include "common/str.h"
#include "config/config.h"

/* The engine's defaults. */
#define CRT_TIMEOUT_S     60
#define CRT_EVENT_DELAY_S 10
#define SWIM_PERIOD_MS    1000
#define SWIM_PING_MS      900
#define SWIM_SUSPECT_MS   20000

/* The engine ignores a value that is not a number. */
static uint64_t
largest_setting(const struct cfg_server *cfg, const char *name, uint32_t fallback)
{
	uint64_t largest = cfg == NULL || cfg->n_engines == 0 ? fallback : 0;

	for (size_t i = 0; cfg != NULL && i < cfg->n_engines; i++) {
		const char *text = cfg_env_get(&cfg->engines[i].env_vars, name);
		uint32_t    value;

		if (text == NULL || str_to_u32(text, 10, &value) < 0)
			value = fallback;
		largest = MAX(largest, (uint64_t)value);
	}
	return largest;
}

/* Clients get the server's value, and each engine its own. */
static uint64_t
largest_timeout_s(const struct cfg_server *cfg)
{
	uint32_t largest = (cfg != NULL ? cfg->fabric.crt_timeout : 0) ?: CRT_TIMEOUT_S;

	for (size_t i = 0; cfg != NULL && i < cfg->n_engines; i++)
		largest = MAX(largest, cfg->engines[i].fabric.crt_timeout);
	return largest;
}

struct avail_times
avail_times_of(const struct cfg_server *cfg)
{
	struct avail_times t = {
	    .rpc_ms = 1000 * largest_timeout_s(cfg),
	    /* A rank is probed directly and then indirectly, and the suspicion needs time to spread. */
	    .death_ms = 10 * largest_setting(cfg, "SWIM_PROTOCOL_PERIOD_LEN", SWIM_PERIOD_MS) +
			3 * largest_setting(cfg, "SWIM_PING_TIMEOUT", SWIM_PING_MS) +
			largest_setting(cfg, "SWIM_SUSPECT_TIMEOUT", SWIM_SUSPECT_MS),
	    .event_delay_ms = 1000 * largest_setting(cfg, "CRT_EVENT_DELAY", CRT_EVENT_DELAY_S),
	};
	uint64_t timeout_ms = MAX(t.rpc_ms, (uint64_t)CRT_TIMEOUT_S * 1000);

	t.detect_ms   = MAX(t.death_ms * 3 / 2, (uint64_t)60000);
	t.queue_ms    = t.event_delay_ms + 5000;
	t.change_ms   = 2 * timeout_ms; /* the lock, and an election after it */
	t.resume_ms   = timeout_ms / 6;
	t.restore_ms  = timeout_ms;
	t.evict_ms    = timeout_ms + MAX(t.queue_ms + 15000, (uint64_t)30000);
	t.converge_ms = timeout_ms + 30000;
	return t;
}

struct avail_times
avail_times_for_both(struct avail_times a, struct avail_times b)
{
	return (struct avail_times){
	    .rpc_ms   = MAX(a.rpc_ms, b.rpc_ms),
	    .death_ms = MAX(a.death_ms, b.death_ms),
	    /* The leader must act within this one, and waits for all others. */
	    .event_delay_ms = MIN(a.event_delay_ms, b.event_delay_ms),
	    .detect_ms      = MAX(a.detect_ms, b.detect_ms),
	    .queue_ms       = MAX(a.queue_ms, b.queue_ms),
	    .change_ms      = MAX(a.change_ms, b.change_ms),
	    .resume_ms      = MAX(a.resume_ms, b.resume_ms),
	    .restore_ms     = MAX(a.restore_ms, b.restore_ms),
	    .evict_ms       = MAX(a.evict_ms, b.evict_ms),
	    .converge_ms    = MAX(a.converge_ms, b.converge_ms),
	};
}
