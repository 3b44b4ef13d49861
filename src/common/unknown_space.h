/* How the description of FAULT_SERVER_POOL_INVALID_RANKS begins if a query lacks only the space. */
#pragma once

#define UNKNOWN_SPACE_TEXT "the space is not known"
