/* A page of metrics: as an HTTP answer, and its text alone. What is read is sorted and has a name. */
#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "control/host/http.h"
#include "control/host/metrics_text.h"

static void
check_text(char *text)
{
	struct ctl_arena      *a = NULL;
	struct daosctl_metrics m;

	assert(ctl_arena_new(&a) == 0);
	if (metrics_read(a, text, &m, NULL) == 0)
		for (size_t i = 0; i < m.n; i++) {
			assert(m.v[i].n_metrics > 0 && m.v[i].description != NULL);
			assert(i == 0 || strcmp(m.v[i - 1].name, m.v[i].name) < 0);
		}
	(void)ctl_arena_free(a);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char    *text = malloc(size + 1);
	char    *body = NULL;
	unsigned status;

	assert(text != NULL);
	memcpy(text, data, size);
	text[size] = '\0';
	if (http_split(text, size, &status, &body) == 0) {
		assert(status < 1000 && body <= text + size);
		check_text(body);
	} else {
		memcpy(text, data, size);
		check_text(text);
	}
	free(text);
	return 0;
}
