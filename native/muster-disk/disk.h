#ifndef DISK_H
#define DISK_H

#include <stdbool.h>

/* In bytes. A limit of 0 means no limit. */
struct space {
	unsigned long long used, limit;
};

_Noreturn void fail(const char *doing, const char *what);
int open_mapped_namespace(const char *uids, const char *gids);

/* audit.c */
void audit(const char *rootfs, const char *base);
void list_flags(const char *rootfs);
void set_flags(const char *rootfs);
void clear_flags(const char *folder);

/* borrow.c */
void borrow(const char *pid, const char *folder);

/* cephfs.c */
int is_in_ceph_fuse(const char *directory);
int open_shifted(const char *directory, long offset);

/* enclose.c */
void enclose(const char *rootfs, bool is_writable, const char *uids, const char *gids, const char *library);

/* patch.c */
void patch_files(const char *source, const char *copy);

/* project.c */
void make_project(const char *path);
void limit_project(const char *path, const char *bytes);
bool count_project(int folder, struct space *space);

/* pool.c */
void look(const char *mark_file, const char *folder);
void measure(const char *folder);
void give(const char *folder, const char *owner, const char *name);

/* remove.c */
void remove_tree(const char *path);

/* reuse.c */
void reuse(const char *snapshot, const char *volume, const char *draft);

/* snapshot.c */
void snapshot(const char *from, const char *folder, const char *name);

/* space.c */
void print_space(const char *path);

/* subvolume.c */
void delete_subvolume(char *path);

/* zvol.c */
void find_zvol(const char *dataset, int seconds);

/* walk.c; each level costs descriptors and stack */
#define WALK_DEPTH_MAX 100
struct dirent;
int open_in(int folder, const char *name, int flags);
int is_folder_below(const struct dirent *entry);

#endif
