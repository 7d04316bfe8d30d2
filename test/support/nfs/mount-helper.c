/*
 * mount.nfs4 ADDRESS:PATH DIRECTORY -o OPTIONS, for tests on a kernel without an NFS client: a small NFS 4.2 client on FUSE.
 * Each mount is one client with one lease, and each open file is a lock owner. It caches nothing, and does not recover from
 * a lost lease or connection: all I/O then fails. Debian 12's libnfs cannot replace it, since it fails a lock after an unlock.
 */
#define _GNU_SOURCE
#define FUSE_USE_VERSION 31
#include <fcntl.h>
#include <fuse3/fuse.h>
#include <stdio.h>

#include "nfs4-rpc.h"

/* Well below the lease of the test server. */
#define RENEW_SECONDS 3
#define FILE_OF(info) ((struct file *)(info)->fh)

struct file {
	uint32_t id, handle_length;
	/* State IDs without their sequence numbers: 0 stands for the latest. */
	char handle[128], open_state[12], lock_state[12];
	bool has_lock_state;
	uint64_t lock_owner;
};

static const char *export;

/* Looks up the path, or only its parent. Returns its last name. */
static const char *walk(const char *path, bool to_parent)
{
	const char *last = strrchr(path, '/') + 1;
	char whole[2048], *rest;
	snprintf(whole, sizeof whole, "%s%.*s", export, (int)(to_parent ? last - path : (long)strlen(path)), path);
	OP(PUTROOTFH);
	for (char *name = strtok_r(whole, "/", &rest); name != NULL; name = strtok_r(NULL, "/", &rest)) {
		OP(LOOKUP);
		put_opaque(name, strlen(name));
	}
	return last;
}

static void put_name(const char *name)
{
	put_opaque(name, strlen(name));
}

static struct file *begin_on(struct fuse_file_info *info)
{
	begin();
	OP(PUTFH);
	put_opaque(FILE_OF(info)->handle, FILE_OF(info)->handle_length);
	return FILE_OF(info);
}

static void put_state(const char state[12])
{
	PUT(0);
	put_raw(state, 12);
}

static void begin_io(struct fuse_file_info *info, enum op op)
{
	struct file *file = begin_on(info);
	OP(op);
	put_state(file->has_lock_state ? file->lock_state : file->open_state);
}

static int do_open(const char *path, struct fuse_file_info *info)
{
	static _Atomic uint32_t last_id;
	struct file file = { .id = ++last_id };
	int result;
	begin();
	path = walk(path, true);
	/* For reading and writing, without a delegation; a guarded create with the mode 0600. */
	OP(OPEN, 0, 0x403, 0, WIDE(client_id), 4, file.id);
	info->flags & O_CREAT ? PUT(1, 1, 2, 0, 2, 4, 0600, 0) : PUT(0, 0);
	put_name(path);
	OP(GETFH);
	if ((result = call(OPEN)) < 0)
		return end(result);
	memcpy(file.open_state, take(16) + 4, 12);
	take(24);
	take(4 * get());
	/* The reason for the missing delegation has a variable length. */
	while (get() != GETFH)
		;
	get();
	file.handle_length = get();
	memcpy(file.handle, take(file.handle_length), file.handle_length);
	info->fh = (uint64_t)memcpy(malloc(sizeof file), &file, sizeof file);
	return end(0);
}

static int do_create(const char *path, mode_t mode, struct fuse_file_info *info)
{
	return do_open(path, info);
}

static int do_lock(const char *path, struct fuse_file_info *info, int command, struct flock *lock)
{
	uint64_t length = lock->l_len == 0 ? UINT64_MAX : (uint64_t)lock->l_len;
	uint32_t type = lock->l_type == F_RDLCK ? 1 : 2;
	struct file *file = begin_on(info);
	int result;
	if (command == F_GETLK) {
		OP(LOCKT, type, WIDE(lock->l_start), WIDE(length), WIDE(client_id), 4, file->id);
		result = call(LOCKT);
		lock->l_type = result == -EAGAIN ? F_WRLCK : F_UNLCK;
		return end(result == -EAGAIN ? 0 : result);
	}
	if (lock->l_type == F_UNLCK) {
		/* Each close unlocks for its process, which does not own the locks of an open file. */
		if (!file->has_lock_state || info->lock_owner != file->lock_owner)
			return slot->sequence--, end(0);
		OP(LOCKU, type, 0);
		put_state(file->lock_state);
		PUT(WIDE(lock->l_start), WIDE(length));
		return end(call(LOCKU));
	}
	OP(LOCK, type, false, WIDE(lock->l_start), WIDE(length), !file->has_lock_state);
	if (file->has_lock_state)
		put_state(file->lock_state), PUT(0);
	else
		PUT(0), put_state(file->open_state), PUT(0, WIDE(client_id), 4, file->id);
	if ((result = call(LOCK)) < 0)
		return end(result);
	memcpy(file->lock_state, take(16) + 4, 12);
	file->has_lock_state = true;
	file->lock_owner = info->lock_owner;
	return end(0);
}

static int do_release(const char *path, struct fuse_file_info *info)
{
	info->lock_owner = FILE_OF(info)->lock_owner;
	do_lock(path, info, F_SETLK, &(struct flock){ .l_type = F_UNLCK });
	begin_on(info);
	OP(CLOSE, 0);
	put_state(FILE_OF(info)->open_state);
	free(FILE_OF(info));
	return end(call(CLOSE));
}

/* Leaves the reply at the first value. */
static int call_getattr(uint32_t low_mask, uint32_t high_mask)
{
	int result;
	OP(GETATTR, 2, low_mask, high_mask);
	if ((result = call(GETATTR)) == 0)
		take(4 * get() + 4);
	return result;
}

static int do_getattr(const char *path, struct stat *status, struct fuse_file_info *info)
{
	int result;
	info ? (void)begin_on(info) : (void)(begin(), walk(path, false));
	/* type, size and fileid; mode and time_metadata */
	if ((result = call_getattr(1 << 1 | 1 << 4 | 1 << 20, 1 << 1 | 1 << 20)) < 0)
		return end(result);
	*status = (struct stat){ .st_nlink = 1, .st_mode = get() == 2 ? S_IFDIR : S_IFREG };
	status->st_size = get_wide();
	status->st_ino = get_wide();
	status->st_mode |= get();
	status->st_ctim.tv_sec = get_wide();
	status->st_ctim.tv_nsec = get();
	return end(0);
}

static int do_statfs(const char *path, struct statvfs *status)
{
	int result;
	begin();
	walk(path, false);
	/* space_avail and space_total */
	if ((result = call_getattr(0, 1 << 10 | 1 << 12)) < 0)
		return end(result);
	*status = (struct statvfs){ .f_bsize = 4096, .f_frsize = 4096, .f_namemax = 255 };
	status->f_bavail = status->f_bfree = get_wide() / 4096;
	status->f_blocks = get_wide() / 4096;
	return end(0);
}

static int do_readdir(const char *path, void *buffer, fuse_fill_dir_t fill, off_t offset, struct fuse_file_info *info, enum fuse_readdir_flags flags)
{
	uint64_t cookie = 0;
	for (bool is_last = false; !is_last; end(0)) {
		int result;
		begin();
		walk(path, false);
		OP(READDIR, WIDE(cookie), 0, 0, 65536, 65536, 1, 1 << 1);
		if ((result = call(READDIR)) < 0)
			return end(result);
		for (take(8); get(); take(4 * get()), take(get())) {
			char name[256] = "";
			uint32_t length = (cookie = get_wide(), get());
			fill(buffer, memcpy(name, take(length), length), NULL, 0, 0);
		}
		is_last = get();
	}
	return 0;
}

static int do_read(const char *path, char *buffer, size_t size, off_t offset, struct fuse_file_info *info)
{
	int result;
	begin_io(info, READ);
	PUT(WIDE(offset), size < DATA_MAX ? size : DATA_MAX);
	if ((result = call(READ)) == 0) {
		result = (get(), get());
		memcpy(buffer, take(result), result);
	}
	return end(result);
}

static int do_write(const char *path, const char *buffer, size_t size, off_t offset, struct fuse_file_info *info)
{
	int result;
	begin_io(info, WRITE);
	PUT(WIDE(offset), 0);
	put_opaque(buffer, size < DATA_MAX ? size : DATA_MAX);
	result = call(WRITE);
	return end(result < 0 ? result : (int)get());
}

static int do_fsync(const char *path, int is_data_only, struct fuse_file_info *info)
{
	begin_on(info);
	OP(COMMIT, 0, 0, 0);
	return end(call(COMMIT));
}

static int do_truncate(const char *path, off_t size, struct fuse_file_info *info)
{
	if (info == NULL)
		return -EOPNOTSUPP;
	begin_io(info, SETATTR);
	PUT(1, 1 << 4, 8, WIDE(size));
	return end(call(SETATTR));
}

static int do_fallocate(const char *path, int mode, off_t offset, off_t length, struct fuse_file_info *info)
{
	if (!(mode & FALLOC_FL_PUNCH_HOLE))
		return -EOPNOTSUPP;
	begin_io(info, DEALLOCATE);
	PUT(WIDE(offset), WIDE(length));
	return end(call(DEALLOCATE));
}

static off_t do_lseek(const char *path, off_t offset, int whence, struct fuse_file_info *info)
{
	begin_io(info, SEEK);
	PUT(WIDE(offset), whence == SEEK_HOLE);
	if ((offset = call(SEEK)) == 0)
		offset = get() && whence == SEEK_DATA ? -ENXIO : (off_t)get_wide();
	end(0);
	return offset;
}

static int do_mkdir(const char *path, mode_t mode)
{
	begin();
	path = walk(path, true);
	OP(CREATE, 2);
	put_name(path);
	PUT(2, 0, 2, 4, mode & 0777);
	return end(call(CREATE));
}

static int do_remove(const char *path)
{
	begin();
	path = walk(path, true);
	OP(REMOVE);
	put_name(path);
	return end(call(REMOVE));
}

static int do_rename(const char *path, const char *to, unsigned flags)
{
	begin();
	path = walk(path, true);
	OP(SAVEFH);
	to = walk(to, true);
	OP(RENAME);
	put_name(path);
	put_name(to);
	return end(call(RENAME));
}

static void *renew(void *unused)
{
	for (;; sleep(RENEW_SECONDS)) {
		begin();
		end(call(SEQUENCE));
	}
	return unused;
}

static void *do_init(struct fuse_conn_info *connection, struct fuse_config *config)
{
	pthread_t thread;
	config->use_ino = config->direct_io = config->hard_remove = 1;
	config->entry_timeout = config->attr_timeout = config->negative_timeout = 0;
	pthread_create(&thread, NULL, renew, NULL);
	return NULL;
}

int main(int argc, char **argv)
{
	static const struct fuse_operations operations = {
		.init = do_init, .getattr = do_getattr, .readdir = do_readdir, .statfs = do_statfs,
		.mkdir = do_mkdir, .rmdir = do_remove, .unlink = do_remove, .rename = do_rename,
		.create = do_create, .open = do_open, .release = do_release, .lock = do_lock, .lseek = do_lseek,
		.read = do_read, .write = do_write, .fsync = do_fsync, .truncate = do_truncate, .fallocate = do_fallocate,
	};
	char *colon = argc == 5 ? strchr(argv[1], ':') : NULL, *port = argc == 5 ? strstr(argv[4], "port=") : NULL;
	int result;
	if (colon == NULL)
		return 2;
	export = colon + 1;
	result = open_session(strndup(argv[1], colon - argv[1]), port ? atoi(port + 5) : 2049);
	if (result < 0 || (result = do_getattr("/", &(struct stat){ 0 }, NULL)) < 0) {
		fprintf(stderr, "mount.nfs4: %s\n", strerror(-result));
		return 32;
	}
	return fuse_main(2, ((char *[]){ argv[0], argv[2], NULL }), &operations, NULL);
}
