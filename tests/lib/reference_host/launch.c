/* Runs main() of the Python module PART, which exists only on the reference host. */
#include <stdio.h>
#include <unistd.h>

#define ARGUMENTS_MAX 64

/* The server recognizes upstream's engine and its version by these strings. */
__attribute__((used, visibility("default"))) const char marks[] = "DAOS I/O Engine (v%s)\0"
								  "2.8.0";

int
main(int argc, char **argv)
{
	char python[]  = "/usr/bin/python3";
	char options[] = "-ISc";
	char program[] =
	    "import sys; sys.path.insert(0, '/var/opt/lib'); import " PART "; " PART ".main()";
	char *command[3 + ARGUMENTS_MAX] = {python, options, program};

	if (argc > ARGUMENTS_MAX)
		return 2;
	for (int i = 1; i < argc; i++)
		command[2 + i] = argv[i];
	execv(python, command);
	perror(python);
	return 127;
}
