/*
 * The one grammar of addresses: HOST or HOST:PORT, where HOST may be an IPv6 address in brackets. The
 * port follows the last colon, and is a decimal number from 1 to 65535.
 *
 * Nothing here looks a name up or changes a spelling: a replica's raft id derives from its address's
 * text. Lists and ranges of hosts are in hostlist.h.
 */
#pragma once

#include "common/util.h"

struct sockaddr_in;

/* The length of the host as it is written, with any brackets. */
size_t address_host_len(const char *address);
/* That host in fresh memory; NULL on no memory. */
char *address_host_dup(const char *address);
/* The host without brackets. -ENAMETOOLONG if it does not fit; buf is then empty. */
int address_host_copy(const char *address, char *buf, size_t size);
/* Whether the host is written exactly so. */
bool address_has_host(const char *address, const char *host);

/* What follows the host: ":PORT", which is not checked, or "". */
const char *address_port_suffix(const char *address);
/* Whether there is a suffix, valid or not. */
bool address_has_port(const char *address);
/* 0 if there is none, or if it is not valid. */
uint16_t address_port(const char *address);
/* `fallback` if there is none. -EINVAL if it is not valid. */
int address_port_or(const char *address, uint16_t fallback, uint16_t *ret);

/* -EINVAL unless it is a numeric IPv4 address with a port. */
int address_parse_ipv4(const char *address, struct sockaddr_in *ret);
/* A copy of a host list such as "a[1-3]:10001,b:10001" without its ports. NULL without memory. */
char *address_list_without_ports(const char *hosts);
