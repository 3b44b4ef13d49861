/* Compares releases of this project. */
#include "common/release.h"

#include <ctype.h>
#include <string.h>

bool
release_is_outdated(const char *release)
{
	return isdigit((unsigned char)release[0]) && strverscmp(release, RELEASE_PREVIOUS) < 0;
}
