/*
 * muster-hold PIDFILE RULES: loads nftables rules, and stays in the background as the owner of their tables. Nothing else can
 * change those, and "nft flush ruleset" skips them.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "../shared/hold-rules.h"

static int must(int result, const char *doing)
{
	if (result < 0) {
		perror(doing);
		exit(EXIT_FAILURE);
	}
	return result;
}

int main(int argc, char **argv)
{
	if (argc != 3) {
		fputs("usage: muster-hold PIDFILE RULES\n", stderr);
		return EXIT_FAILURE;
	}
	hold_rules(argv[2]);
	/* The owner stays only once its PID is written, because it could never be stopped otherwise. */
	int file = must(open(argv[1], O_WRONLY | O_CREAT | O_TRUNC, 0600), argv[1]);
	int written[2];
	must(pipe(written), "opening a pipe");
	pid_t owner = must(fork(), "forking");
	if (owner != 0) {
		must(dprintf(file, "%d\n", owner), argv[1]);
		must(write(written[1], "", 1), "starting the owner");
		return EXIT_SUCCESS;
	}
	setsid();
	must(chdir("/"), "/");
	int nothing = must(open("/dev/null", O_RDWR), "/dev/null");
	for (int standard = 0; standard < 3; standard++)
		dup2(nothing, standard);
	close(written[1]);
	char byte;
	if (read(written[0], &byte, 1) != 1)
		return EXIT_FAILURE;
	for (;;)
		pause();
}
