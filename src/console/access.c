/*
 * Tokens, sessions and the origin check of the console. Secrets are compared in constant time.
 */
#include "console/access.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "common/str.h"

static int
secret_generate(struct console_secret *ret)
{
	uint8_t bytes[sizeof(ret->text) / 2];

	if (getrandom(bytes, sizeof(bytes), 0) < 0) /* a request this small is never cut short */
		return -errno;
	for (size_t i = 0; i < sizeof(bytes); i++)
		(void)snprintf(&ret->text[2 * i], 3, "%02x", bytes[i]);
	return 0;
}

static bool
secret_matches(const struct console_secret *secret, const char *text)
{
	volatile unsigned char difference = 0;

	if (text == NULL || strlen(text) != sizeof(secret->text) - 1)
		return false;
	for (size_t i = 0; i < sizeof(secret->text); i++)
		difference |= (unsigned char)(secret->text[i] ^ text[i]);
	return difference == 0;
}

int
console_access_new_token(struct console_access *a, uint64_t now_ms)
{
	int r = secret_generate(&a->token);

	if (r == 0)
		a->token_expiry_ms = now_ms + CONSOLE_TOKEN_MS;
	return r;
}

int
console_access_exchange(struct console_access *a, const char *token, uint64_t now_ms,
			struct console_secret *ret_key)
{
	int r;

	if (!secret_matches(&a->token, token) || now_ms >= a->token_expiry_ms)
		return -EACCES;
	r = secret_generate(ret_key);
	if (r != 0)
		return r;
	a->sessions[a->n_exchanges++ % CONSOLE_SESSIONS_MAX] = *ret_key;

	a->token = (struct console_secret){0};
	return 0;
}

bool
console_access_has_session(const struct console_access *a, const char *key)
{
	for (size_t i = 0; i < CONSOLE_SESSIONS_MAX; i++)
		if (secret_matches(&a->sessions[i], key))
			return true;
	return false;
}

static bool
is_loopback(const char *host)
{
	static const char names[][12] = {"127.0.0.1", "localhost", "[::1]"};

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		const char *rest;

		if (!str_starts(host, names[i]))
			continue;
		rest = host + strlen(names[i]);
		if (rest[0] == ':' && rest[1] != '\0')
			rest += 1 + strspn(rest + 1, "0123456789");
		return rest[0] == '\0';
	}
	return false;
}

bool
console_access_is_own_origin(const char *host, const char *origin)
{
	static const char scheme[] = "http://";

	if (host == NULL || !is_loopback(host))
		return false;
	return origin == NULL ||
	       (str_starts(origin, scheme) && str_eq(origin + strlen(scheme), host));
}
