/*
 * muster-pieces: finds what has changed in a snapshot without reading its data. See ADR 263.
 *
 *   muster-pieces serve ROOTFS btrfs|device|inode DEVICE STATE WORK MOUNT PROGRAM...
 *       Runs the program with the tarball of ROOTFS mounted at MOUNT, as files to be joined in the order of their names.
 *       A file keeps its mtime for as long as its content is the same. DEVICE has the content of root.img, and STATE is
 *       from the last run; each may be empty. Reads WORK/head, which begins the tarball, and WORK/changes (see extents.c).
 *       Writes WORK/state. Prints lines of JSON: the progress, and then the result or the reason for a refusal.
 *   muster-pieces list ROOTFS
 *       Prints a fingerprint of each file on btrfs: see list.c.
 *   muster-pieces compare|record ROOTFS LIST STATE
 *       For a replica, with the LIST of its source: prints what needs a comparison, or records that all is equal. See pairs.c.
 *
 * It runs as the host's root, which btrfs requires, on a tree that is stored with its container's IDs and does not change.
 */
#include "pieces.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/prctl.h>
#include <zlib.h>

struct source source = { .device = -1 };

static void open_root(const char *rootfs)
{
	source.root = open(rootfs, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	require(source.root >= 0 && fchdir(source.root) == 0, "opening the snapshot");
}

/* Compares some of the pieces that count as unchanged with the source. */
static bool is_sample_intact(int64_t *read_bytes)
{
	for (size_t i = 0; i < source.pieces.count; i++) {
		struct piece *piece = &source.pieces.items[i];
		if (!piece->has_crc || !is_in_sample(piece))
			continue;
		if (!matches_source(piece))
			return false;
		*read_bytes += piece->size;
	}
	return true;
}

static void print_result(int64_t read_bytes, bool has_missed)
{
	int64_t size = 0;
	unsigned long crc = 0;
	for (size_t i = 0; i < source.pieces.count; i++) {
		const struct piece *piece = &source.pieces.items[i];
		errno = ENODATA;
		require(piece->has_crc || piece->size == 0, "checking that all changes were read");
		crc = crc32_combine(crc, piece->record.crc, piece->size);
		size += piece->size;
	}
	printf("{\"result\":{\"sizeBytes\":%" PRId64 ",\"crc32\":%lu,\"readBytes\":%" PRId64 ",\"hasMissedChange\":%s}}\n", size, crc,
	       read_bytes, has_missed ? "true" : "false");
}

static int serve(char **arguments)
{
	const char *rootfs = arguments[0];
	const char *tracking = arguments[1];
	const char *device = arguments[2];
	const char *work = arguments[4];
	static Buffer head;
	int64_t sample_bytes = 0;

	prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	progress.is_shown = true;
	source.tracking = strcmp(tracking, "btrfs") == 0 ? BY_BTRFS : strcmp(tracking, "device") == 0 ? BY_DEVICE : BY_INODE;
	if (*device != '\0')
		require((source.device = open(device, O_RDONLY | O_CLOEXEC)) >= 0, "opening the raw disk");
	load_state(arguments[3]);
	load_changes(format("%s/changes", work));
	require(load_file(format("%s/head", work), &head), "reading the start of the tarball");
	open_root(rootfs);
	cut_tree(&head);
	bool has_missed = !is_sample_intact(&sample_bytes);
	if (has_missed) {
		forget_state();
		cut_tree(&head);
	}
	for (size_t i = 0; i < source.pieces.count; i++)
		if (!source.pieces.items[i].has_crc)
			progress.total += source.pieces.items[i].size;
	int code = serve_to(arguments[5], arguments + 6);
	if (code != 0)
		return code;
	/* A snapshot loses its name before it loses any file. */
	require(access(rootfs, F_OK) == 0, "checking that the snapshot still exists");
	save_state(format("%s/state", work));
	print_result(progress.done + sample_bytes, has_missed);
	return 0;
}

static void print_fingerprint(const char *key, const char *fingerprint)
{
	printf("%s %s\n", key, fingerprint);
}

static void pair_up(char **arguments, bool is_recording)
{
	load_source_list(arguments[1]);
	load_state(arguments[2]);
	open_root(arguments[0]);
	list_fingerprints(is_recording ? add_pair : print_verdict);
	if (is_recording)
		save_state(arguments[2]);
}

int main(int argc, char **argv)
{
	int code = 0;
	if (argc > 8 && strcmp(argv[1], "serve") == 0) {
		code = serve(argv + 2);
	} else if (argc == 3 && strcmp(argv[1], "list") == 0) {
		open_root(argv[2]);
		list_fingerprints(print_fingerprint);
	} else if (argc == 5 && (strcmp(argv[1], "compare") == 0 || strcmp(argv[1], "record") == 0)) {
		pair_up(argv + 2, strcmp(argv[1], "record") == 0);
	} else {
		fputs("muster-pieces: use it as native/muster-pieces/main.c says\n", stderr);
		return 2;
	}
	require(fflush(stdout) == 0 && !ferror(stdout), "writing the result");
	/* Freeing millions of entries would only take time. */
	_exit(code);
}
