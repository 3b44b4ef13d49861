/*
 * What fake_engine answers to calls about pools and devices: whatever the test says.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

/*
 * Answers method `id` of module 2. The call is added to DIR/fake_engine.calls as a line, `PoolQuery
 * id=… svc_ranks=[0,1]`. The answer is DIR/answer.PoolQuery, a JSON object of the response's fields, or
 * else success: an empty message, and for PoolCreate and PoolQuery what follows from the request. Two keys
 * of the object are no fields: `_wait` names a file that must exist first, `_exit` ends the engine.
 * With the key `_same_uuid`, an answer to PoolQuery has the UUID that was asked for.
 * With `_label_by_uuid`, the first property of an answer to PoolGetProp is "p" and the end of that UUID.
 *
 * Returns the length of the packed response in buf, or -1 for any other method.
 */
long fake_service_answer(const char *dir, int id, const uint8_t *body, size_t len, uint8_t *buf,
			 size_t size);
