/* All memory comes from malloc(), as with protobuf-c's default allocator. */
#include "server/request/message.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

void *
srv_make_rows(size_t n, size_t size)
{
	void **list = calloc(n + 1, sizeof(*list) + size);
	char  *rows = (char *)(list + n + 1);

	for (size_t i = 0; list != NULL && i < n; i++)
		list[i] = rows + i * size;
	return list;
}

int
srv_set_text(char **field, const char *value)
{
	char *copy = strdup(value);

	if (copy == NULL)
		return -ENOMEM;
	if (*field != (const char *)protobuf_c_empty_string)
		free(*field);
	*field = copy;
	return 0;
}

int
srv_set_ranks(uint32_t **field, size_t *n_field, const uint32_t *ranks, size_t n)
{
	uint32_t *copy = calloc(n + 1, sizeof(*copy));

	if (copy == NULL)
		return -ENOMEM;
	if (n > 0)
		memcpy(copy, ranks, n * sizeof(*copy));
	free(*field);
	*field   = copy;
	*n_field = n;
	return 0;
}
