/* What the engine's libraries refer to, but has no effect in the model. */

#define SUCCEEDS(name)                                                                             \
	int name(void);                                                                            \
	int name(void)                                                                             \
	{                                                                                          \
		return 0;                                                                          \
	}

SUCCEEDS(ABT_cond_create)
SUCCEEDS(ABT_cond_free)
SUCCEEDS(ABT_cond_signal)
SUCCEEDS(ABT_mutex_create)
SUCCEEDS(ABT_mutex_free)
SUCCEEDS(ABT_mutex_lock)
SUCCEEDS(ABT_mutex_unlock)
SUCCEEDS(ABT_rwlock_rdlock)
SUCCEEDS(ABT_rwlock_unlock)
SUCCEEDS(crt_group_size)
SUCCEEDS(crt_reply_send)
SUCCEEDS(crt_req_decref)
SUCCEEDS(ds_cont_svc_refresh_agg_eph)
SUCCEEDS(ds_iv_ns_reint_prep)
SUCCEEDS(ds_pool_put)
SUCCEEDS(ds_pool_restricted)
SUCCEEDS(dss_self_rank)
SUCCEEDS(dtx_resync_ult)
SUCCEEDS(rebuild_notify_ras_end)
SUCCEEDS(rebuild_notify_ras_start)
SUCCEEDS(rebuild_rpc_protocol)
SUCCEEDS(rpt_put)
SUCCEEDS(sched_req_put)

void *daos_sysname, *dss_storage_path, *dss_tgt_nr, *iv_cache_ops, *rdb_path_root_key;
