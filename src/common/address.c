/* Takes addresses apart. Every function finds the end of the host by address_host_len(). */
#include "common/address.h"

#include <arpa/inet.h>
#include <string.h>

#include "common/str.h"

size_t
address_host_len(const char *address)
{
	const char *colon = strrchr(address, ':');

	if (colon == NULL || (address[0] == '[' && str_ends(colon, "]")))
		return strlen(address);
	return (size_t)(colon - address);
}

char *
address_host_dup(const char *address)
{
	return strndup(address, address_host_len(address));
}

int
address_host_copy(const char *address, char *buf, size_t size)
{
	size_t len = address_host_len(address);

	if (len >= 2 && address[0] == '[' && address[len - 1] == ']') {
		address++;
		len -= 2;
	}
	buf[0] = '\0';
	if (len >= size)
		return -ENAMETOOLONG;
	memcpy(buf, address, len);
	buf[len] = '\0';
	return 0;
}

bool
address_has_host(const char *address, const char *host)
{
	return str_starts(address, host) && address_host_len(address) == strlen(host);
}

const char *
address_port_suffix(const char *address)
{
	return address + address_host_len(address);
}

bool
address_has_port(const char *address)
{
	return address_port_suffix(address)[0] != '\0';
}

uint16_t
address_port(const char *address)
{
	const char *suffix = address_port_suffix(address);
	uint32_t    port;

	if (suffix[0] == '\0' || str_to_u32(suffix + 1, 10, &port) < 0 || port > UINT16_MAX)
		return 0;
	return (uint16_t)port;
}

int
address_port_or(const char *address, uint16_t fallback, uint16_t *ret)
{
	uint16_t port = address_port(address);

	if (port == 0 && address_has_port(address))
		return -EINVAL;
	*ret = port ?: fallback;
	return 0;
}

int
address_parse_ipv4(const char *address, struct sockaddr_in *ret)
{
	struct sockaddr_in parsed = {.sin_family = AF_INET,
				     .sin_port   = htons(address_port(address))};
	char               ip[INET_ADDRSTRLEN];

	if (parsed.sin_port == 0 || address[0] == '[' ||
	    address_host_copy(address, ip, sizeof(ip)) < 0 ||
	    inet_pton(AF_INET, ip, &parsed.sin_addr) != 1)
		return -EINVAL;
	*ret = parsed;
	return 0;
}

char *
address_list_without_ports(const char *hosts)
{
	struct strbuf out = STRBUF_INIT;

	/* A port is what follows the only colon of an item; commas inside brackets do not matter to
	 * that. */
	while (*hosts != '\0') {
		size_t      len   = strcspn(hosts, ",");
		const char *colon = memchr(hosts, ':', len);

		if (colon != NULL &&
		    memchr(colon + 1, ':', len - (size_t)(colon + 1 - hosts)) == NULL)
			strbuf_add_len(&out, hosts, (size_t)(colon - hosts));
		else
			strbuf_add_len(&out, hosts, len);
		hosts += len;
		if (*hosts == ',') {
			strbuf_add_char(&out, ',');
			hosts++;
		}
	}
	strbuf_add(&out, "");
	return strbuf_take(&out);
}
