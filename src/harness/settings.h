/* The settings of running engines. After a reexec, they can be older than the configuration. */
#pragma once

#include "handover/handover.pb-c.h"

struct cfg_server;
struct fault;
struct har_instance;

/*
 * The configuration of the engine's latest launch, or else the server's. Only the keys that apply at a
 * launch are meaningful. Valid until the loop runs again.
 */
const struct cfg_server *har_instance_launch_config(const struct har_instance *i);
/* The keys that a restart of the process would change, as a list; "" if none, or without a process. */
const char *har_instance_outdated_keys(const struct har_instance *i);
/*
 * Call it before har_instance_restore(). `previous` is the configuration text of the program that saved
 * the instance. Returns 1 if the engine's start has failed with settings that have changed since, else 0,
 * or a negative errno.
 */
int har_instance_restore_settings(struct har_instance *i, const Handover__Engine *saved,
				  ProtobufCBinaryData previous, struct fault *f);
