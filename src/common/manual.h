/*
 * References to the manual. Messages say "docs/NAME.md", which is right in the source tree and the
 * same on every host. Where they are shown to a person, that becomes the page on this host.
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
