/* The input is an archive. If it unpacks, the tree must pack, and that archive must unpack too. */
#include "harness.h"

#include "../../../native/muster-session/files.c"
#include "../../../native/muster-session/tar.c"
#include "../../../native/shared/tar-header.c"

static int host_root = -1, working_directory;

/* An archive chooses its own paths and links, so it is unpacked in a chroot. libFuzzer and the symbolizer need the real root. */
static void leave_chroot(void)
{
	if (host_root >= 0 && (fchdir(host_root) < 0 || chroot(".") < 0 || fchdir(working_directory) < 0))
		abort();
}

static void prepare_report(void)
{
	leave_chroot();
}

/* By descriptor, because links can nest a tree deeper than PATH_MAX. */
static void empty_directory(int fd)
{
	DIR *directory = fdopendir(fd);
	CHECK(directory != NULL);
	for (struct dirent *entry; (entry = readdir(directory)) != NULL;) {
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		if (entry->d_type == DT_DIR)
			empty_directory(openat(fd, entry->d_name, O_DIRECTORY | O_NOFOLLOW));
		CHECK(unlinkat(fd, entry->d_name, entry->d_type == DT_DIR ? AT_REMOVEDIR : 0) == 0);
	}
	closedir(directory);
}

/* Without this, nearly every mutation would end at the checksum. Headers without the magic keep theirs. */
static void feed_with_checksums(const uint8_t *data, size_t size)
{
	char *archive = memcpy(malloc(size + 1), data, size);
	for (size_t at = 0; at + TAR_BLOCK <= size; at += TAR_BLOCK) {
		struct tar_header *header = (struct tar_header *)(archive + at);
		if (memcmp(header->magic, "ustar", 5) == 0)
			snprintf(header->sum, sizeof header->sum, "%06o", tar_checksum(header));
	}
	fill_fd(STDIN_FILENO, archive, size);
	free(archive);
}

static void pack_and_unpack(void)
{
	fill_fd(STDOUT_FILENO, "", 0);
	int error = pack("/in");
	CHECK(error == 0 || error == ENAMETOOLONG);
	if (error != 0)
		return;
	empty_directory(open("/", O_DIRECTORY));
	CHECK(dup2(STDOUT_FILENO, STDIN_FILENO) == STDIN_FILENO && lseek(STDIN_FILENO, 0, SEEK_SET) == 0);
	CHECK(unpack("/out", "1", "2", NULL) == 0);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	isolate();
	working_directory = open(".", O_DIRECTORY);
	host_root = open("/", O_DIRECTORY);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	mark_fds();
	feed_with_checksums(data, size);
	CHECK(chroot(SCRATCH) == 0 && chdir("/") == 0);
	errno = 0;
	if (unpack("/in", NULL, NULL, NULL) == 0)
		pack_and_unpack();
	empty_directory(open("/", O_DIRECTORY));
	leave_chroot();
	close_new_fds();
	return 0;
}
