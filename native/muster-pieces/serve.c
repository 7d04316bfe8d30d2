/* Shows the pieces to one program as a read-only FUSE file system. The mount is in the program's own namespace, and ends with it. */
#include "pieces.h"

#include <dirent.h>
#include <errno.h>
#include <linux/fuse.h>
#include <poll.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>

#define CACHE_SECONDS (7 * 86400)
#define READ_PAGES_MAX 256
#define NANOSECONDS 1000000000

/* Its address is its ID for the kernel. */
struct node {
	const char *name;
	/* NULL for a directory. */
	struct piece *piece;
	ARRAY(struct node) children;
};

static struct node top;
static int fuse;

/* The pieces are sorted, so only the last child can be the directory of the next one. */
static void add_node(struct piece *piece)
{
	struct node *parent = &top;
	const char *name = piece->name;
	for (const char *slash; (slash = strchr(name, '/')) != NULL; name = slash + 1) {
		int length = slash - name;
		const char *last = parent->children.count == 0 ? "" : parent->children.items[parent->children.count - 1].name;
		if (strncmp(last, name, length) != 0 || last[length] != '\0')
			*PUSH(parent->children) = (struct node){ .name = format("%.*s", length, name) };
		parent = &parent->children.items[parent->children.count - 1];
	}
	*PUSH(parent->children) = (struct node){ .name = name, .piece = piece };
}

/* Only the size and the time vary, so that restic stores an unchanged directory once. */
static struct fuse_attr describe(const struct node *node)
{
	if (node->piece == NULL)
		return (struct fuse_attr){ .ino = 1, .nlink = 1, .mode = S_IFDIR | 0700 };
	int64_t version = node->piece->record.version;
	return (struct fuse_attr){
		.ino = 1,
		.nlink = 1,
		.mode = S_IFREG | 0600,
		.size = node->piece->size,
		.mtime = version / NANOSECONDS,
		.mtimensec = version % NANOSECONDS,
	};
}

static void reply(const struct fuse_in_header *request, int error, const void *body, size_t length)
{
	struct fuse_out_header header = { sizeof header + length, -error, request->unique };
	struct iovec parts[] = { { &header, sizeof header }, { (void *)body, length } };
	/* ENOENT: the program has gone. */
	require(writev(fuse, parts, 2) >= 0 || errno == ENOENT, "answering the kernel");
}

static int compare_name(const void *name, const void *node)
{
	return strcmp(name, ((const struct node *)node)->name);
}

static void reply_lookup(const struct fuse_in_header *request, const struct node *parent, const char *name)
{
	const struct node *node = bsearch(name, parent->children.items, parent->children.count, sizeof *node, compare_name);
	if (node == NULL)
		return reply(request, ENOENT, NULL, 0);
	struct fuse_entry_out entry = { .nodeid = (uintptr_t)node, .entry_valid = CACHE_SECONDS, .attr_valid = CACHE_SECONDS, .attr = describe(node) };
	reply(request, 0, &entry, sizeof entry);
}

static void reply_list(const struct fuse_in_header *request, const struct node *parent, const struct fuse_read_in *asked)
{
	static Buffer list;
	list.count = 0;
	for (size_t i = asked->offset; i < parent->children.count; i++) {
		const struct node *node = &parent->children.items[i];
		struct fuse_dirent entry = { .ino = 1, .off = i + 1, .namelen = strlen(node->name), .type = node->piece ? DT_REG : DT_DIR };
		size_t size = FUSE_DIRENT_SIZE(&entry);
		if (list.count + size > asked->size)
			break;
		unsigned char *bytes = memset(extend(&list, size), 0, size);
		memcpy(mempcpy(bytes, &entry, FUSE_NAME_OFFSET), node->name, entry.namelen);
	}
	reply(request, 0, list.items, list.count);
}

static void reply_open(const struct fuse_in_header *request, struct piece *piece)
{
	struct cursor *cursor = calloc(1, sizeof *cursor);
	require(cursor != NULL, "allocating memory");
	cursor->piece = piece;
	reply(request, 0, &(struct fuse_open_out){ .fh = (uintptr_t)cursor, .open_flags = FOPEN_DIRECT_IO }, sizeof(struct fuse_open_out));
	prefetch_after(piece);
}

static void reply_read(const struct fuse_in_header *request, const struct fuse_read_in *asked)
{
	struct cursor *cursor = (struct cursor *)(uintptr_t)asked->fh;
	struct piece *piece = cursor->piece;
	size_t length = asked->size;
	if ((int64_t)asked->offset != cursor->position)
		return reply(request, ESPIPE, NULL, 0);
	const unsigned char *bytes = read_piece(cursor, &length);
	progress.done += length;
	if (length == 0 || cursor->position >= piece->size) {
		errno = ESTALE;
		require(cursor->position == piece->size, "checking that the snapshot has not changed");
		piece->record.crc = cursor->crc;
		piece->has_crc = true;
	}
	reply(request, 0, bytes, length);
}

static void reply_release(const struct fuse_in_header *request, const struct fuse_release_in *released)
{
	struct cursor *cursor = (struct cursor *)(uintptr_t)released->fh;
	free(cursor->buffer.items);
	free(cursor);
	reply(request, 0, NULL, 0);
}

static void answer(const struct fuse_in_header *request)
{
	static const struct fuse_init_out terms = { .major = 7, .minor = 31, .flags = FUSE_MAX_PAGES, .max_pages = READ_PAGES_MAX };
	const struct node *node = request->nodeid == FUSE_ROOT_ID ? &top : (const struct node *)(uintptr_t)request->nodeid;
	const void *body = request + 1;
	switch (request->opcode) {
	case FUSE_INIT:
		return reply(request, 0, &terms, sizeof terms);
	case FUSE_LOOKUP:
		return reply_lookup(request, node, body);
	case FUSE_GETATTR:
		return reply(request, 0, &(struct fuse_attr_out){ .attr_valid = CACHE_SECONDS, .attr = describe(node) }, sizeof(struct fuse_attr_out));
	case FUSE_READDIR:
		return reply_list(request, node, body);
	case FUSE_OPEN:
		return reply_open(request, node->piece);
	case FUSE_READ:
		return reply_read(request, body);
	case FUSE_RELEASE:
		return reply_release(request, body);
	case FUSE_FORGET:
	case FUSE_BATCH_FORGET:
	case FUSE_INTERRUPT:
		return;
	default:
		return reply(request, ENOSYS, NULL, 0);
	}
}

/* Returns once the program's process has mounted the file system. */
static pid_t start(const char *mount_point, char **command)
{
	int mounted[2];
	char byte;
	fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC | O_NONBLOCK);
	require(pipe2(mounted, O_CLOEXEC) == 0, "starting the program");
	pid_t child = fork();
	require(child >= 0, "starting the program");
	if (child == 0) {
		char *options = format("fd=%d,rootmode=%o,user_id=0,group_id=0,allow_other", fuse, S_IFDIR);
		require(chdir("/") == 0 && unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) == 0 &&
				mount("muster-pieces", mount_point, "fuse", MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOATIME, options) == 0,
			"mounting the pieces");
		/* The program cannot add lines to the result. */
		require(write(mounted[1], "", 1) == 1 && dup2(STDERR_FILENO, STDOUT_FILENO) >= 0 && execvp(command[0], command) == 0,
			"starting the program");
	}
	close(mounted[1]);
	if (read(mounted[0], &byte, 1) != 1)
		refuse("its member cannot mount a FUSE file system");
	return child;
}

/* Returns the program's exit code. */
int serve_to(const char *mount_point, char **command)
{
	static _Alignas(struct fuse_in_header) char request[FUSE_MIN_READ_BUFFER];
	int status;
	for (size_t i = 0; i < source.pieces.count; i++)
		if (source.pieces.items[i].size > 0)
			add_node(&source.pieces.items[i]);
	pid_t child = start(mount_point, command);
	struct pollfd waits[] = { { .fd = syscall(SYS_pidfd_open, child, 0), .events = POLLIN }, { .fd = fuse, .events = POLLIN } };
	require(waits[0].fd >= 0, "watching the program");
	while (poll(waits, 2, -1) < 0 || waits[0].revents == 0) {
		if (read(fuse, request, sizeof request) > 0)
			answer((const struct fuse_in_header *)request);
		else if (errno != EAGAIN && errno != EINTR && errno != ENOENT)
			break;
		report_progress();
	}
	close(fuse);
	require(waitpid(child, &status, 0) == child, "waiting for the program");
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
