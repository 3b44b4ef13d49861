/*
 * How the engine of this tree is told from another without running it: its program holds this text. It uses
 * drives through the kernel's driver and needs no hugepages; every other engine works with SPDK, which does.
 */
#pragma once

#define ENGINE_MARK "daos_engine: block devices of the kernel"

/* The providers that the embedded engine accepts: the schemes of the table in fabric/endpoint.c. */
#define ENGINE_PROVIDERS "ofi+tcp", "ofi+tcp;ofi_rxm", "ofi+sockets", "ofi+verbs", "ofi+verbs;ofi_rxm"

/* The first bytes of daos_sys/sys_db when the embedded engine wrote it. */
#define ENGINE_SYSDB_MAGIC "DAOSCENG"

/*
 * The label in the first sector of its devices, and the file in scm_mount that it has for each UUID.
 * The owner is the scm_mount at the time of labelling, padded with zeros; releases up to 0.4.0 leave it empty.
 */
#define ENGINE_LABEL_MAGIC       "DAOSCDEV"
#define ENGINE_LABEL_UUID_OFFSET 12
#define ENGINE_LABEL_OWNER_OFFSET 28
#define ENGINE_LABEL_OWNER_SIZE  480
#define ENGINE_LABEL_BLOCK       "daos_sys/block0-"
