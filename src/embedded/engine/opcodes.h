/* What engines ask each other over the fabric: the opcodes of fab_call() and fab_node_serve(). */
#pragma once

enum eng_opcode {
	ENG_OP_SWIM         = 0x0100, /* failure detection (swim) */
	ENG_OP_GROUP_UPDATE = 0x0200, /* the group map on its way from the leader's engine */
	ENG_OP_SHARD        = 0x0300, /* 0x03xx: create, destroy, query, exclude shards of pools */
	ENG_OP_POOL_SERVICE = 0x0400, /* requests forwarded to a pool service */
	ENG_OP_RAFT_LINK    = 0x0500, /* between replicas of a pool service */
	ENG_OP_IO           = 0x0600, /* of clients, to a target */
	ENG_OP_FIND         = 0x0601, /* of clients: where the service of a pool is */
};
