/* The notice about an option that is given twice, which all programs word alike. */
#pragma once

/* A format for the option's long name and the ignored value. */
#define REPEATED_OPTION_NOTICE                                                                     \
	"--%s is given more than once and only the last counts, so \"%s\" is ignored"
