/* What 0 stands for in keys that both the server and the preview of a takeover read. */
#pragma once

#define CFG_BACKUP_INTERVAL_S 3600
#define CFG_BACKUP_KEEP       24
#define CFG_POWER_ON_WAIT_S   1800
