/* Texts in successful results that dmg recognizes. The messages have no field for these facts. */
#pragma once

/* SystemExclude: the message of a rank that had no exclusion to clear. */
#define RESULT_TEXT_UNCHANGED "unchanged: it is not administratively excluded"

/* StorageFormat: the start of a mount's info. The rank follows. */
#define RESULT_TEXT_DESTROYED "destroyed rank "
