/* Texts in successful results that dmg recognizes. The messages have no field for these facts. */
#pragma once

/* SystemExclude: the message of a rank that had no exclusion to clear. */
#define RESULT_TEXT_UNCHANGED "unchanged: it is not administratively excluded"
