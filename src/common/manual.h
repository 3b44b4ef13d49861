/*
 * References to the manual. Messages name a page as the source tree has it, such as
 * "docs/repair.md". Where they are shown to a person, that becomes the page on this host.
 */
#pragma once

#define MANUAL_DIR "share/doc/daos" /* below the prefix */

/*
 * The text with the installed path in the place of each reference, in fresh memory. NULL if it has
 * none, or without memory. A reference is a word outside of commands whose page is installed.
 */
char *manual_resolve(const char *text);
/* The same for a manual in `dir`. */
char *manual_resolve_in(const char *dir, const char *text);
