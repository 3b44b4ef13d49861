/* Loads libmicrohttpd with dlopen(). */
#include "http/library_private.h"

#include <dlfcn.h>
#include <string.h>

struct http_library http_mhd;

int
http_library_load(struct fault *f)
{
	static void *loaded;
	void        *handle, *fn;

	if (loaded != NULL)
		return 0;
	handle = dlopen(HTTP_LIBRARY, RTLD_NOW | RTLD_LOCAL);
	if (handle == NULL)
		return fault_plain(f, -ELIBACC, "serving HTTP needs " HTTP_LIBRARY ": %s",
				   dlerror());
#define X(name)                                                                                    \
	fn = dlsym(handle, "MHD_" #name);                                                          \
	if (fn == NULL)                                                                            \
		goto too_old;                                                                      \
	memcpy(&http_mhd.name, &fn, sizeof(fn));
	HTTP_LIBRARY_FUNCTIONS(X)
#undef X
	loaded = handle;
	return 0;
too_old:
	(void)dlclose(handle);
	return fault_plain(f, -ELIBACC, "serving HTTP needs " HTTP_LIBRARY " 0.9.75 or later");
}
