/*
 * A host from its boot to its shutdown, as a pure state machine. It orders the preparation of the
 * drives, --auto-format, formats, an erase, probes and the first start of the engines. It reads no
 * clock and has no effect: startup.c carries out its actions.
 * docs/ARCHITECTURE.md has the diagram.
 */
#pragma once

#include "harness/harness.h"

/* A host only moves down this list. */
enum srv_boot_phase {
	SRV_BOOT_NEW,
	SRV_BOOT_PREPARING,   /* The privileged helper prepares the drives. */
	SRV_BOOT_PREPARED,    /* The boot continues when the storage has no owner. */
	SRV_BOOT_AUTO_FORMAT, /* --auto-format examines the devices, or formats them. */
	SRV_BOOT_START_DUE,   /* The engines start when the storage has no owner. */
	SRV_BOOT_STARTED,     /* The engines have been started once. */
	SRV_BOOT_STOPPING,
	_SRV_BOOT_PHASE_MAX
};

/* The one operation that may change the storage. */
enum srv_boot_owner {
	SRV_OWNER_NONE,
	SRV_OWNER_FORMAT, /* by command */
	SRV_OWNER_AUTO_FORMAT,
	SRV_OWNER_ERASE,
	_SRV_OWNER_MAX
};

/* Read it freely; only srv_boot_step() changes it. A new host is zero, apart from its option. */
struct srv_boot {
	enum srv_boot_phase phase;
	enum srv_boot_owner owner;
	bool                has_auto_format;
	/* A probe is other work of the privileged helper on the drives, such as a scan. */
	bool has_probe;
};

enum srv_boot_event {
	SRV_BOOT_LISTENING, /* The server has begun to accept calls. */
	SRV_BOOT_HANDED_OVER, /* In place of LISTENING: the previous program had started the engines. */
	SRV_BOOT_DRIVES_DONE,       /* The preparation has ended, with any result. */
	SRV_BOOT_AUTO_FORMAT_WAITS, /* It needs an answer from the replicas. */
	SRV_BOOT_AUTO_FORMAT_DONE,  /* It has succeeded, or has yielded to another owner. */
	SRV_BOOT_AUTO_FORMAT_FAILED,
	SRV_BOOT_FORMAT_CLAIMS, /* These three ask to own the storage. */
	SRV_BOOT_AUTO_FORMAT_CLAIMS,
	SRV_BOOT_ERASE_CLAIMS,
	SRV_BOOT_OWNER_DONE,
	SRV_BOOT_SHUTDOWN,
	SRV_BOOT_PROBE_BEGINS, /* after the verdict on PROBE, or on BEGIN_FORMAT for the owner */
	SRV_BOOT_PROBE_DONE,
};

enum srv_boot_action {
	SRV_BOOT_DO_NOTHING,
	SRV_BOOT_DO_PREPARE,     /* Ends with DRIVES_DONE. */
	SRV_BOOT_DO_AUTO_FORMAT, /* Ends with AUTO_FORMAT_DONE or AUTO_FORMAT_FAILED. */
	SRV_BOOT_DO_START_ENGINES,
	SRV_BOOT_DO_REFUSE, /* The claim has failed. */
	SRV_BOOT_DO_EXIT,   /* The server must exit with the error of --auto-format. */
};

enum srv_boot_action srv_boot_step(struct srv_boot *b, enum srv_boot_event event);

/* What an operation is about to do. */
enum srv_boot_request {
	SRV_BOOT_QUEUE_START, /* Accept StartRanks, which may then wait for FIND_RANKS. */
	SRV_BOOT_FIND_RANKS,  /* Look up the engines that StartRanks names. */
	SRV_BOOT_START_RANKS, /* Start engines, also after the removal of their superblocks. */
	SRV_BOOT_PROBE,       /* Have the helper open or bind drives. */
	SRV_BOOT_READ_USAGE,  /* Ask the engines about their drives. */
	SRV_BOOT_SCAN,        /* Both, so that each drive is seen by its engine or by the helper. */
	SRV_BOOT_BEGIN_FORMAT,   /* The owner takes the first step that has an effect. */
	SRV_BOOT_FORMAT_UNUSED,  /* The owner formats the storage of engines that do not run. */
	SRV_BOOT_DESTROY_STORAGE /* The owner has killed the engines, and formats or erases. */
};

enum srv_boot_verdict {
	SRV_BOOT_GO,
	SRV_BOOT_WAIT,     /* Ask again after the next transition of the host or of an engine. */
	SRV_BOOT_BUSY,     /* The storage has an owner. */
	SRV_BOOT_TOO_LATE, /* The server is stopping. */
};

struct srv_boot_engine {
	enum har_state state;
	bool           has_rank;
	bool           has_drives; /* of class nvme */
};

enum srv_boot_verdict srv_boot_admit(const struct srv_boot *b, enum srv_boot_request request,
				     const struct srv_boot_engine *engines, size_t n_engines);

/* Whether an engine in this state has its drives, or can open them at any moment. */
bool srv_boot_engine_owns_drives(enum har_state state);
/* Whether the first start of the engines is still to come. */
bool        srv_boot_is_booting(const struct srv_boot *b);
bool        srv_boot_is_formatting(const struct srv_boot *b);
const char *srv_boot_phase_name(enum srv_boot_phase phase);
const char *srv_boot_owner_name(enum srv_boot_owner owner);
