/* Interrupts the operations of server/ctl, and the erase, at every step. See ../operation/sweep.h. */
#include "ctl/ranks.pb-c.h"
#include "ctl/storage.pb-c.h"
#include "ctl/firmware.pb-c.h"
#include "plan/plan.pb-c.h"

#include "host_mocks.h"

static void
stop_server(void)
{
	world.host.stopping = true;
	srv_runner_stop(&world.runner);
}

static void
on_fatal(int err, const struct fault *why, void *arg)
{
	stop_server();
}

static void
on_erased(void *arg)
{
	note_step("restart");
	stop_server();
}

static void
host_init(enum har_state state, bool auto_format)
{
	static struct cfg_engine engine;
	static char             *replicas[1];

	replicas[0]         = TEXT("peer");
	world.cfg.engines   = &engine;
	world.cfg.n_engines = 1;
	world.host.net = (struct srv_net){.is_replica = true, .replicas = {.v = replicas, .n = 1}};

	node = (struct node){.engine = state, .is_formatted = state != HAR_STATE_AWAIT_FORMAT};
	node.ctl.cfg = node.mgmt.cfg = &world.cfg;
	node.ctl.host = node.mgmt.host = &world.host;
	node.ctl.runner = node.mgmt.runner = &world.runner;

	node.begin_ms       = mock.now_ms;
	node.ctl.on_fatal   = on_fatal;
	node.mgmt.on_erased = on_erased;
	node.mgmt.ctl       = &node.ctl;
	check(srv_startup_init(&node.ctl, auto_format) == 0);
}

static void
host_boots(bool auto_format)
{
	host_init(HAR_STATE_STOPPED, auto_format);
	node.is_preparing = true;
	srv_start_engines(&node.ctl);
}

static void
host_runs(enum har_state state)
{
	host_init(state, false);
	node.knows_rank = node.is_formatted;
	srv_startup_send(&node.ctl, SRV_BOOT_HANDED_OVER);
}

static bool
has_effect(const char *name)
{
	return strstr(mock.steps, name) != NULL;
}

static void
host_end(void)
{
	check(!node.holds_starts && !node.ctl.boot.has_probe);
	check(node.ctl.boot.owner == SRV_OWNER_NONE && node.ctl.waiters == NULL);
	check(!srv_boot_is_booting(&node.ctl.boot));
	check(node.is_suspended == node.is_erasing);
	check(node.is_erased == has_effect("restart"));
	if (has_error("nothing was changed"))
		check(!has_effect("signal") && !has_effect("format"));
	/* Without its peers, no leader could repeat the erase. */
	if (has_effect("erase-peer"))
		check(node.is_erasing);
	/* No request waits for a timer. The clock moves only if nothing else is left to happen. */
	if (world.interruption != DEADLINE_PASSED)
		check(mock.now_ms == node.begin_ms);
	srv_startup_fini(&node.ctl);
	check(node.watches[0].cb == NULL && node.watches[1].cb == NULL);
}

/* ---- formats ---- */

static void
request_format(bool force)
{
	Ctl__StorageFormatReq req = CTL__STORAGE_FORMAT_REQ__INIT;

	req.reformat = force;
	srv_storage_format(&world.call, &req.base, &node.ctl);
}

static void
format_blank_host(void)
{
	host_runs(HAR_STATE_AWAIT_FORMAT);
	request_format(false);
}

static void
format_running_host(void)
{
	host_runs(HAR_STATE_READY);
	request_format(true);
}

static void
format_during_boot(void)
{
	host_boots(false);
	request_format(true);
}

static void
plan_format(void)
{
	Plan__FormatPlanReq req = PLAN__FORMAT_PLAN_REQ__INIT;

	host_runs(HAR_STATE_AWAIT_FORMAT);
	srv_storage_format_plan(&world.call, &req.base, &node.ctl);
}

static void
empty_engine(void)
{
	Ctl__StorageFormatReq req = CTL__STORAGE_FORMAT_REQ__INIT;

	req.replace        = true;
	req.selection_case = CTL__STORAGE_FORMAT_REQ__SELECTION_ENGINE_IDX;
	host_runs(HAR_STATE_READY);
	srv_storage_format(&world.call, &req.base, &node.ctl);
}

static void
plan_emptying(void)
{
	Plan__FormatPlanReq req = PLAN__FORMAT_PLAN_REQ__INIT;

	req.replace        = true;
	req.selection_case = PLAN__FORMAT_PLAN_REQ__SELECTION_ENGINE_IDX;
	host_runs(HAR_STATE_READY);
	srv_storage_format_plan(&world.call, &req.base, &node.ctl);
}

/* ---- ranks ---- */

static void
request_rank(void (*handler)(struct rpc_call *, const ProtobufCMessage *, void *))
{
	Ctl__RanksReq req = CTL__RANKS_REQ__INIT;

	req.ranks = TEXT("0");
	handler(&world.call, &req.base, &node.ctl);
}

static bool
engine_has_been(const char *member_state)
{
	for (enum har_state s = 0; s < _HAR_STATE_MAX; s++)
		if ((node.states_seen & (1U << s)) &&
		    str_eq(har_state_member_name(s), member_state))
			return true;
	return false;
}

static bool
rank_succeeded(void)
{
	Ctl__RanksResp *resp =
	    ctl__ranks_resp__unpack(NULL, world.call.reply_len, world.call.reply);
	bool is_ok = resp->n_results == 1 && !resp->results[0]->errored;

	if (is_ok && !has_effect("prep-shutdown"))
		check(engine_has_been(resp->results[0]->state));
	ctl__ranks_resp__free_unpacked(resp, NULL);
	return is_ok;
}

static void
prepare_shutdown(void)
{
	host_runs(HAR_STATE_READY);
	request_rank(srv_prep_shutdown_ranks);
}

static void
stop_rank(void)
{
	host_runs(HAR_STATE_READY);
	request_rank(srv_stop_ranks);
}

static void
start_rank(void)
{
	host_runs(HAR_STATE_STOPPED);
	request_rank(srv_start_ranks);
}

static void
start_rank_during_auto_format(void)
{
	host_boots(true);
	request_rank(srv_start_ranks);
}

static void
reset_rank(void)
{
	host_runs(HAR_STATE_STOPPED);
	world.host.net.is_replica = false;
	request_rank(srv_reset_format_ranks);
}

/* ---- devices ---- */

static void
scan_storage(void)
{
	Ctl__StorageScanReq req = CTL__STORAGE_SCAN_REQ__INIT;

	host_runs(HAR_STATE_READY);
	srv_storage_scan(&world.call, &req.base, &node.ctl);
}

static void
scan_while_engine_stops(void)
{
	Ctl__StorageScanReq req = CTL__STORAGE_SCAN_REQ__INIT;

	host_runs(HAR_STATE_READY);
	engine_enter(HAR_STATE_STOPPING);
	srv_storage_scan(&world.call, &req.base, &node.ctl);
}

static void
rebind_while_engine_starts(void)
{
	Ctl__NvmeRebindReq req = CTL__NVME_REBIND_REQ__INIT;

	host_runs(HAR_STATE_STOPPED);
	engine_enter(HAR_STATE_PREPARING);
	srv_nvme_rebind(&world.call, &req.base, &node.ctl);
}

static void
query_firmware_while_engine_starts(void)
{
	Ctl__FirmwareQueryReq req = CTL__FIRMWARE_QUERY_REQ__INIT;

	req.querynvme = true;
	host_runs(HAR_STATE_STOPPED);
	engine_enter(HAR_STATE_PREPARING);
	srv_firmware_query(&world.call, &req.base, &node.ctl);
}

static void
query_devices(void)
{
	Ctl__SmdQueryReq req = CTL__SMD_QUERY_REQ__INIT;

	req.include_bio_health = true;
	host_runs(HAR_STATE_READY);
	srv_smd_query(&world.call, &req.base, &node.ctl);
}

static void
replace_drive(void)
{
	Ctl__SmdManageReq  req     = CTL__SMD_MANAGE_REQ__INIT;
	Ctl__DevReplaceReq replace = CTL__DEV_REPLACE_REQ__INIT;

	replace.old_dev_uuid = replace.new_dev_uuid = TEXT(OLD_DRIVE);

	req.op_case = CTL__SMD_MANAGE_REQ__OP_REPLACE;
	req.replace = &replace;
	host_runs(HAR_STATE_READY);
	srv_smd_manage(&world.call, &req.base, &node.ctl);
}

/* ---- the erase ---- */

static void
erase_system(void)
{
	host_runs(HAR_STATE_READY);
	mock.members[0].state = SYS_MEMBER_STOPPED;
	srv_system_erase(&world.call, NULL, &node.mgmt);
}

static void
erase_with_broken_peer(void)
{
	erase_system();
	node.peer_is_broken = true;
}

static void
plan_erase(void)
{
	mock.call_path = "/plan.PlanSvc/SystemErasePlan";
	erase_system();
}

static void
erase_follower(void)
{
	world.is_elected    = false;
	mock.is_not_leading = true;
	erase_system();
}

static bool
erase_succeeded(void)
{
	Mgmt__SystemEraseResp *resp =
	    mgmt__system_erase_resp__unpack(NULL, world.call.reply_len, world.call.reply);
	bool is_ok = true;

	for (size_t i = 0; i < resp->n_results; i++)
		is_ok = is_ok && !resp->results[i]->errored;
	mgmt__system_erase_resp__free_unpacked(resp, NULL);
	return is_ok;
}

#define HOST(start) #start, start, host_end

static struct scenario scenarios[] = {
    {HOST(format_blank_host), .effects = "format"},
    {HOST(format_running_host), .effects = "signal save format"},
    {HOST(format_during_boot), .effects = "prepare signal save format"},
    {HOST(plan_format), .effects = "plan"},
    {HOST(empty_engine), .effects = "ask signal ask signal format"},
    {HOST(plan_emptying), .effects = "ask plan"},
    {HOST(prepare_shutdown), .effects = "prep-shutdown", .is_success = rank_succeeded},
    {HOST(stop_rank), .effects = "signal", .is_success = rank_succeeded},
    {HOST(start_rank), .effects = "", .is_success = rank_succeeded},
    {HOST(start_rank_during_auto_format), .effects = "prepare format",
     .is_success = rank_succeeded},
    {HOST(reset_rank), .effects = "save reset", .is_success = rank_succeeded},
    {HOST(scan_storage), .effects = "scan"},
    {HOST(scan_while_engine_stops), .effects = "scan"},
    {HOST(rebind_while_engine_starts), .effects = "rebind"},
    {HOST(query_firmware_while_engine_starts), .effects = "firmware"},
    {HOST(query_devices), .effects = "scan"},
    {HOST(replace_drive), .effects = "ask replace"},
    {HOST(erase_system),
     .effects    = "reset record reset record erase-peer signal save erase restart",
     .is_success = erase_succeeded},
    {HOST(erase_with_broken_peer), .effects = "reset record reset record signal save erase restart",
     .error = "except for replica peer", .is_success = erase_succeeded},
    {HOST(plan_erase), .effects = ""},
    {HOST(erase_follower), .effects = "signal save erase restart"},
};

int
main(void)
{
	return sweep_all(scenarios, ARRAY_SIZE(scenarios));
}
