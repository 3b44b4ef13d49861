/* Shared by reservation.c and reservation_changes.c. */
#pragma once

/* A sys_attr_fn that adds a stored reservation to the uint32_t at `digest`. */
void sys_reservations_digest_add(const char *key, const char *value, void *digest);
