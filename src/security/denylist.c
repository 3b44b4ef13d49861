/*
 * One list for the whole process, because handshakes on I/O threads, calls on the state loop and
 * credentials on workers all consult it, whichever TLS context they began with.
 */
#include <pthread.h>

#include "security/revocation.h"

static pthread_mutex_t        lock = PTHREAD_MUTEX_INITIALIZER;
static struct sec_revocations denied;

int
sec_denylist_set(const struct sec_revocations *l)
{
	struct sec_revocations copy = {0};

	vec_foreach (&l->entries, e) {
		if (!e->undone && vec_push(&copy.entries, *e) < 0) {
			sec_revocations_fini(&copy);
			return -ENOMEM;
		}
	}
	pthread_mutex_lock(&lock);
	sec_revocations_fini(&denied);
	denied = copy;
	pthread_mutex_unlock(&lock);
	return 0;
}

bool
sec_denylist_has(const struct sec_identity *id)
{
	bool found;

	pthread_mutex_lock(&lock);
	found = sec_revocations_cover(&denied, id->serial, id->key_id);
	pthread_mutex_unlock(&lock);
	return found;
}

int
sec_fault_revoked(struct fault *f, const char *path, const char *serial)
{
	int r = fault_set(f, FAULT_SECURITY_INVALID_CERT,
			  "certificate file %s is not usable: it is revoked (serial %s), so other "
			  "servers would refuse this one",
			  path, serial);

	fault_resolve(f, "install the certificate and the key that replaced it; this lists what is "
			 "revoked: " CMD("dmg system revoke --list"));
	return r;
}
