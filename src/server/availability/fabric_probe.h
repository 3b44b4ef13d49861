/*
 * Whether this host reaches the IP address in a rank's fabric URI. A refused connection counts,
 * because only the tcp provider listens on that TCP port.
 */
#pragma once

enum srv_fabric_reach {
	SRV_FABRIC_UNKNOWN, /* the URI has no such address, or this host has no socket to spare */
	SRV_FABRIC_SILENT,
	SRV_FABRIC_ANSWERS,
};

/* Begins to connect, and does not wait. Returns a descriptor or a negative errno. */
int srv_fabric_probe_start(const char *uri);
/* Takes what srv_fabric_probe_start() returned. An address that has not answered yet is silent. */
enum srv_fabric_reach srv_fabric_probe_finish(int probe);
