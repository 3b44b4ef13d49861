/*
 * The in-use check without the action that it guards. It needs neither libnvme nor libndctl, so
 * daos_server can link it too.
 */
#pragma once

#include "device/device.h"
#include "pbin/in_use.h"

/* Answers PBIN_IN_USE like the functions of device.h. No device stays claimed. */
int dev_in_use(const struct dev_env *env, const struct pbin_in_use_req *req,
	       struct pbin_in_use_resp *resp, struct fault *f);
