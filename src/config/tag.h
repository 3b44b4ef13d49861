/* YAML tags on scalars. Private to the module. */
#pragma once

#include <yaml.h>

#include "common/fault.h"

/*
 * Adds the scalar of an event to a document, with the style that its tag implies. Returns the id of
 * the node, -EINVAL with a fault, or -ENOMEM. A fault that comes with an id is a notice.
 */
int cfg_tag_add_scalar(yaml_document_t *doc, const yaml_event_t *e, struct fault *f);
