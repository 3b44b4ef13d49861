/* Keeps the kernel's OOM killer from choosing this process, but not its children. */
#pragma once

/* Needs CAP_SYS_RESOURCE, unless the service manager has set the score already. 0 or a negative errno. */
int oom_score_protect(void);
/* In a new child: undoes the protection that it has inherited, if any. Async-signal-safe. */
void oom_score_reset_in_child(void);
