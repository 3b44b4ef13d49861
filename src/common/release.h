/* The releases of this project that work together in one running system. */
#pragma once

#include <stdbool.h>

/* The last row of tests/releases.txt. */
#define RELEASE_PREVIOUS "0.11.0"

/* What a message says about an older release, and the way on. */
#define RELEASE_TOO_OLD "which is older than " RELEASE_PREVIOUS
#define RELEASE_UPGRADE_STOPPED                                                                    \
	"stop all servers, install this release on all, and start them again (docs/upgrade.md)"
/* For a host that was left behind, once no replica is that old. */
#define RELEASE_UPGRADE_RESTARTED                                                                  \
	"install this release on each such host, and restart its daos_server in a maintenance "    \
	"(docs/upgrade.md)"

/* Whether a release such as "0.9.0" is older than RELEASE_PREVIOUS. False for any other text. */
bool release_is_outdated(const char *release);
