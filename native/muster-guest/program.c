/*
 * One session, in a process of its own. Each field of its request is closed by a NUL: "files" or "program", user, group, port,
 * columns (empty without a terminal), rows, directory, the variables, an empty field, and the words.
 */
#include "guest.h"

#include <errno.h>
#include <grp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define NOT_RUNNABLE 126

enum { KIND, USER, GROUP, PORT, COLUMNS, ROWS, DIRECTORY, VARIABLES };

int run_program(char *bytes, size_t length, const struct sockets *sockets)
{
	struct program program = { .in = -1, .out = -1, .err = -1 };
	char **fields = calloc(length + 1, sizeof *fields);
	size_t count = 0, gap = VARIABLES;

	for (char *at = bytes; fields != NULL && at < bytes + length; at += strlen(at) + 1)
		fields[count++] = at;
	while (gap < count && fields[gap][0] != '\0')
		gap++;
	if (gap >= count)
		return NOT_RUNNABLE;
	fields[gap] = NULL;
	struct request request = {
		.is_files = strcmp(fields[KIND], "files") == 0,
		.user = atol(fields[USER]),
		.group = atol(fields[GROUP]),
		.port = atoi(fields[PORT]),
		.has_terminal = fields[COLUMNS][0] != '\0',
		.columns = atoi(fields[COLUMNS]),
		.rows = atoi(fields[ROWS]),
		.directory = fields[DIRECTORY][0] == '\0' ? NULL : fields[DIRECTORY],
		.environment = fields + VARIABLES,
		.arguments = fields + gap + 1,
	};
	/* A shell that starts the agent in the background sets SIGINT and SIGQUIT to be ignored. */
	signal(SIGCHLD, SIG_DFL);
	signal(SIGINT, SIG_DFL);
	signal(SIGQUIT, SIG_DFL);
	dup2(sockets->err, 2);
	if (setgroups(0, NULL) < 0 || setgid(request.group) < 0 || setuid(request.user) < 0) {
		complain("becoming the user", errno);
		return NOT_RUNNABLE;
	}
	if (!start_program(&request, &program))
		return NOT_RUNNABLE;
	int status = relay(&program, sockets);
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
