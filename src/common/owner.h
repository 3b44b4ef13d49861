/* Ownership of files that root creates for a server that runs as another user. */
#pragma once

/*
 * Gives tree and everything in it the owner and group of model. Links in tree are not followed.
 * Does nothing unless the caller is root and model belongs to another user. In that case the
 * working directory changes during the call.
 */
int owner_copy_to_tree(const char *model, char *tree);
