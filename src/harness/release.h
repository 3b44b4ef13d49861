/* The DAOS release of this host's engines, whether they run or not. */
#pragma once

struct har_harness;

/*
 * The oldest release among upstream's engines, such as "2.8.1": that of an engine's process, or else of
 * the program that it would start. It is "" if none of them is known, and ENGINE_VERSION_EMBEDDED if all
 * engines are embedded or there is none. Valid until the loop runs again.
 */
const char *har_harness_release(struct har_harness *h);
