/*
 * The start of a program that daos_server reexec has executed. Until srv_resume_commit(), an
 * error, a crash or a hang executes the previous program again, so the engines keep running.
 * The start after a crash takes the same path, with recovery.h in place of the fallback.
 */
#pragma once

#include "common/fault.h"
#include "config/config.h"

/* The option of `start` by which a running server has a program check its state. */
#define SRV_REEXEC_CHECK_OPTION "reexec-check"
/* The line that a program prints when the check has passed. */
#define SRV_REEXEC_CHECK_PASSED "reexec check passed"

struct srv_resume;

/*
 * Call it before any thread or child starts. *ret is NULL after an ordinary start. argv is this
 * program's, and is borrowed.
 */
int srv_resume_begin(char *const *argv, struct srv_resume **ret, struct fault *f);
/* Only reads a state, for srv_resume_check(). */
int                srv_resume_open(int state_fd, struct srv_resume **ret, struct fault *f);
struct srv_resume *srv_resume_free(struct srv_resume *r);

/* The path that the next reexec executes. */
const char *srv_resume_program(const struct srv_resume *r);
/* The file that the previous program was started from. */
const char *srv_resume_executable(const struct srv_resume *r);
/* NULL, or why the new program gave up. This is then the previous program, started again. */
const char *srv_resume_failure(const struct srv_resume *r);
/* Whether this program wrote the state itself. It then keeps the configuration that it had. */
bool srv_resume_is_same_program(const struct srv_resume *r);
/* A bit for each engine that had no process. */
unsigned srv_resume_stopped_engines(const struct srv_resume *r);
/* The configuration file as the previous program read it. */
int srv_resume_load_config(const struct srv_resume *r, struct cfg_server **ret, struct fault *f);
/* Refuses a parent process that is a server of a release before RELEASE_PREVIOUS. */
int srv_resume_check_release(struct fault *f);
/* Whether a server could take over with this configuration, which is completed. Binds nothing. */
int srv_resume_check(const struct srv_resume *r, struct cfg_server *cfg, struct fault *f);

/*
 * The start has failed: executes the previous program. Returns if that is impossible, or if the
 * server was told to stop. Does nothing after an ordinary start and after srv_resume_commit().
 */
void srv_resume_fall_back(const char *reason);
