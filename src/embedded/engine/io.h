/* Requests of clients about values. Inside the room; on the loop's thread. */
#pragma once

struct engine;

/* io.c: put, get, delete and list, below a container handle. */
int eng_io_serve(struct engine *e);
/* io_find.c: where a pool's service is, for clients that know its label or UUID. */
int eng_find_serve(struct engine *e);
