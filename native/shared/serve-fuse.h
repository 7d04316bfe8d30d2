/* Shared by muster-plug and muster-vm. */
#ifndef SERVE_FUSE_H
#define SERVE_FUSE_H

/* Answers a mount that is attached nowhere. `users` is a user namespace, or -1 for that of the host. */
int serve_fuse(int users, unsigned attributes, const char *pid_file, char *const *words);
/* Does not return if that is the name by which this program was started. */
void act_as_fusermount(const char *program);

/* Each of the two programs has one. */
int must(int result, const char *doing, const char *what);

#endif
