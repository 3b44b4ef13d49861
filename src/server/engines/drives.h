/*
 * The drives of this host's engines. An engine lists its drives only while it runs, and names the
 * address of an NVMe drive only while that is plugged in. So this module keeps the latest list.
 */
#pragma once

#include <stdbool.h>

#include "ctl/smd.pb-c.h"
#include "health/facts.pb-c.h"

struct srv_engines;

/* Records a list that a ready engine has just given. */
void srv_drives_note(struct srv_engines *s, unsigned idx, const Ctl__SmdDevResp *devices);
/* Whether the engine should list its drives now. A routine caller accepts a list of some minutes ago. */
bool srv_drives_need_list(const struct srv_engines *s, unsigned idx, bool is_routine);
/* For a routine caller: a copy of the latest list, or NULL if the engine must be asked. */
Ctl__SmdDevResp *srv_drives_dup_recent(const struct srv_engines *s, unsigned idx);
/* A command may have changed a drive or its LED, so the next caller gets a new list. */
void srv_drives_note_change(struct srv_engines *s, unsigned idx);
/* The faulty drive is about to be replaced. The engine's list of pools can make it unopened. */
int srv_drives_note_pools(struct srv_engines *s, unsigned idx, const Ctl__SmdDevice *device,
			  const Ctl__SmdPoolResp *pools);
/* The drive is about to be set faulty. If that kills the engine, no event may say why. */
void srv_drives_note_failure(struct srv_engines *s, unsigned idx, const char *uuid);
/* Whether the drive holds the metadata of the engine itself, which dies with it. */
bool srv_drive_is_system(const Ctl__SmdDevice *device);
/*
 * Whether upstream's engine aborts when another drive takes the place of this one
 * (DEFECT_HOTPLUG_ABORT).
 */
bool srv_drive_aborts_replacement(const struct srv_engines *s, unsigned idx,
				  const Ctl__SmdDevice *device);

/*
 * Whether the engine would leave pools closed on the drive after its replacement: the drive was faulty
 * at the engine's start, or a pool was destroyed without it. The engine then creates no storage for
 * those pools on another drive that takes its place, not even at a later start.
 * See DEFECT_FAULTY_TARGETS and DEFECT_DESTROYED_POOL_RECORD.
 */
bool srv_drive_is_unopened(const struct srv_engines *s, unsigned idx, const Ctl__SmdDevice *device);

/* The NVMe drives in the latest list of a ready engine, if plugged in. Each message is valid during its call. */
typedef void (*srv_drive_fn)(const Health__Drive *drive, void *arg);
void srv_drives_each_open(const struct srv_engines *s, unsigned idx, srv_drive_fn fn, void *arg);

/* The drives that are faulty or gone. Each message is valid during its call. */
typedef void (*srv_faulty_drive_fn)(const Health__FaultyDevice *device, void *arg);
void srv_drives_each_faulty(const struct srv_engines *s, unsigned idx, srv_faulty_drive_fn fn,
			    void *arg);
/*
 * The targets of a ready engine on such drives: "0-3". It opens their pools only at its next start.
 * The caller frees it. NULL without memory.
 */
char *srv_drives_unopened_targets(const struct srv_engines *s, unsigned idx);
