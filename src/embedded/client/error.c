/* Errors in words, with the errno that programs look at. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/client_private.h"
#include "common/marks.h"

int
dae_error(struct daos_kv_error *e, int err, const char *fmt, ...)
{
	va_list ap;

	if (e == NULL)
		return err;
	e->status = 0;
	va_start(ap, fmt);
	(void)marks_vsnprintf(e->text, sizeof(e->text), fmt, ap);
	va_end(ap);
	return err;
}

static int
errno_of(int32_t status)
{
	static const struct {
		int32_t der;
		int     err;
	} table[] = {
	    {DER_NO_PERM, EACCES},
	    {DER_NO_HDL, EBADF},
	    {DER_INVAL, EINVAL},
	    {DER_EXIST, EEXIST},
	    {DER_NONEXIST, ENOENT},
	    {DER_UNREACH, EHOSTUNREACH},
	    {DER_NOSPACE, ENOSPC},
	    {DER_NOMEM, ENOMEM},
	    {DER_TIMEDOUT, ETIMEDOUT},
	    {DER_BUSY, EBUSY},
	    {DER_AGAIN, EAGAIN},
	    {DER_CSUM, EBADMSG},
	    {DER_NOSYS, EOPNOTSUPP},
	    {DER_CONT_NONEXIST, ENOENT},
	    {DER_NO_SERVICE, EHOSTUNREACH},
	    {DER_DATA_LOSS, ENODATA},
	};

	for (size_t i = 0; i < ARRAY_SIZE(table); i++)
		if (table[i].der == -status)
			return -table[i].err;
	return -EIO;
}

int
dae_refused(struct daos_kv_error *e, int32_t status, const char *fmt, ...)
{
	char    text[256];
	va_list ap;
	size_t  n;

	if (e == NULL)
		return errno_of(status);
	e->status = status;
	va_start(ap, fmt);
	n = strlen(marks_vsnprintf(e->text, sizeof(e->text), fmt, ap));
	va_end(ap);
	(void)snprintf(e->text + n, sizeof(e->text) - n, ": %s",
		       der_format(status, text, sizeof(text)));
	return errno_of(status);
}
