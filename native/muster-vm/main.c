/*
 * muster-vm: runs QEMU and its tools, git, kustomize, skopeo, restic and e2fsck, which read tenants' data, without privileges on this host.
 *
 *   muster-vm jail  JAIL [--etc=FOLDER] [--program=FILE] [--proc] [--network | --door=PORT...] -- PROGRAM...
 *                                          executes the program; for --door, see relays.c
 *   muster-vm start JAIL --home=FOLDER [--cgroup=FOLDER]... [--socket=NAME]... [--tap=NAME]... TAPS [--tpm] [--file=DEVICE --flags=LETTERS] -- QEMU...
 *                                          prints the process id of QEMU, which keeps running: see supervise.c
 *   muster-vm end   --home=FOLDER          kills the processes of that directory, and waits until they are gone
 *   muster-vm hand  --home=FOLDER --tap=NAME TAPS | --socket=NAME | --connect=NAME
 *                                          creates it or connects to it, and passes it to the running QEMU under that name
 *   muster-vm lend  --home=FOLDER --file=PATH --flags=LETTERS --name=NUMBER -- COMMAND
 *                                          makes QEMU run a command that opens the file as /dev/fdset/NUMBER: see descriptors.c
 *   muster-vm tpm   --disk=FOLDER --qemu=PID
 *                                          switches the TPM of that QEMU to keep its state in this directory
 *   muster-vm help  --home=FOLDER --name=NAME --qemu=PID [--cgroup=FOLDER]... WHAT
 *                                          serves a device of that QEMU until "end" with the same --name: see helper.c
 *
 * JAIL is --user=ID [--disk=FOLDER] [--show=FILE]... [--kvm] [--pci=ADDRESS]...: see jail.c.
 * --ledger=DIRECTORY decides which links in --file are followed: see host-path.c.
 * TAPS is [--queues=COUNT] [--vhost]: see open_tap.
 *
 * QEMU opens no socket and no interface itself. It inherits the serial line as descriptor 100, the TPM as 101, and from 102 on
 * the sockets and then the taps. So it cannot put a link where root connects, and its interfaces end with it.
 * A raw root disk is descriptor 99.
 */
#include "vm.h"
#include "../shared/host-path.h"
#include "../shared/serve-fuse.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int must(int result, const char *doing, const char *what)
{
	if (result >= 0)
		return result;
	fprintf(stderr, "%s %s: %m\n", doing, what);
	exit(EXIT_FAILURE);
}

bool has_flag(const struct options *options, char letter)
{
	return options->flags != NULL && strchr(options->flags, letter) != NULL;
}

static _Noreturn void refuse(void)
{
	fputs("muster-vm: use it as native/muster-vm/main.c says\n", stderr);
	exit(2);
}

static void add(struct list *list, char *item)
{
	if (list->count == LIST_MAX)
		refuse();
	list->items[list->count++] = item;
}

static void read_options(int count, char **words, struct options *options)
{
	static const struct option known[] = {
		{ "user", required_argument, NULL, 'u' },   { "disk", required_argument, NULL, 'd' },
		{ "home", required_argument, NULL, 'h' },   { "show", required_argument, NULL, 'f' },
		{ "cgroup", required_argument, NULL, 'c' }, { "socket", required_argument, NULL, 's' },
		{ "tap", required_argument, NULL, 'n' },    { "kvm", no_argument, NULL, 'k' },
		{ "tpm", no_argument, NULL, 't' },          { "connect", required_argument, NULL, 'p' },
		{ "name", required_argument, NULL, 'N' },   { "flags", required_argument, NULL, 'L' },
		{ "below", required_argument, NULL, 'B' },  { "file", required_argument, NULL, 'F' },
		{ "rules", required_argument, NULL, 'R' },  { "qemu", required_argument, NULL, 'Q' },
		{ "pci", required_argument, NULL, 'P' },    { "fuse", required_argument, NULL, 'U' },
		{ "etc", required_argument, NULL, 'E' },    { "program", required_argument, NULL, 'X' },
		{ "network", no_argument, NULL, 'W' },      { "door", required_argument, NULL, 'D' },
		{ "queues", required_argument, NULL, 'q' }, { "vhost", no_argument, NULL, 'v' },
		{ "ledger", required_argument, NULL, 'G' }, { "proc", no_argument, NULL, 'O' },
		{ NULL, 0, NULL, 0 },
	};

	optind = 2;
	for (int option; (option = getopt_long(count, words, "+", known, NULL)) != -1;) {
		switch (option) {
		case 'u': options->user = strtoul(optarg, NULL, 10); break;
		case 'd': options->disk = optarg; break;
		case 'h': options->home = optarg; break;
		case 'p': options->peer = optarg; break;
		case 'f': add(&options->shown, optarg); break;
		case 'c': add(&options->cgroups, optarg); break;
		case 's': add(&options->sockets, optarg); break;
		case 'n': add(&options->taps, optarg); break;
		case 'k': options->has_kvm = true; break;
		case 't': options->has_tpm = true; break;
		case 'N': options->name = optarg; break;
		case 'L': options->flags = optarg; break;
		case 'B': options->below = optarg; break;
		case 'F': options->file = optarg; break;
		case 'R': options->rules = optarg; break;
		case 'Q': options->qemu = atoi(optarg); break;
		case 'P': add(&options->pci_devices, optarg); break;
		case 'U': add(&options->fuse, optarg); break;
		case 'E': options->etc = optarg; break;
		case 'X': options->program = optarg; break;
		case 'W': options->has_network = true; break;
		case 'O': options->has_proc = true; break;
		case 'D': add(&options->relays, optarg); break;
		case 'q': options->queues = strtoul(optarg, NULL, 10); break;
		case 'v': options->has_vhost = true; break;
		case 'G': use_ledger(optarg); break;
		default: refuse();
		}
	}
	if (options->queues < 1 || options->queues > QUEUES_MAX || options->taps.count > TAPS_MAX)
		refuse();
}

static void end_machine(void)
{
	end_holders("lock");
	end_holders(HELPERS_LOCK);
}

int main(int count, char **words)
{
	struct options options = { .queues = 1 };

	act_as_fusermount(words[0]);
	if (count < 3)
		refuse();
	read_options(count, words, &options);
	umask(077);
	bool can_run = options.user != 0 && optind < count;
	if (strcmp(words[1], "jail") == 0 && can_run) {
		enter_jail(&options);
		if (options.relays.count > 0)
			open_relays(&options);
		(options.has_network || options.relays.count > 0 ? run_connected_as : run_as)(options.user, words + optind);
	}
	if (strcmp(words[1], "tpm") == 0 && options.disk != NULL && options.qemu > 0) {
		move_tpm_state(&options);
		return EXIT_SUCCESS;
	}
	if (options.home == NULL)
		refuse();
	/* Work in that directory, because a socket's path is limited to about 100 bytes. */
	must(chdir(options.home), "entering", options.home);
	if (strcmp(words[1], "start") == 0 && can_run)
		start_machine(&options, words + optind);
	else if (strcmp(words[1], "help") == 0 && options.name != NULL && (can_run || options.rules != NULL))
		start_helper(&options, words + optind);
	else if (strcmp(words[1], "lend") == 0 && options.name != NULL && options.file != NULL && optind < count)
		lend(open_device(&options), options.name, words[optind]);
	else if (strcmp(words[1], "end") == 0 && options.name != NULL)
		end_helper(options.name);
	else if (strcmp(words[1], "end") == 0)
		end_machine();
	else if (strcmp(words[1], "hand") == 0 && options.taps.count == 1)
		hand_over_tap(&options, options.taps.items[0]);
	else if (strcmp(words[1], "hand") == 0 && options.sockets.count == 1)
		hand_over(listen_at(options.sockets.items[0]), options.sockets.items[0]);
	else if (strcmp(words[1], "hand") == 0 && options.peer != NULL)
		hand_over(connect_to(options.peer), options.peer);
	else
		refuse();
	return EXIT_SUCCESS;
}
