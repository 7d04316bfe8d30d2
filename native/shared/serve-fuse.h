/* Shared by muster-plug and muster-vm. */
#ifndef SERVE_FUSE_H
#define SERVE_FUSE_H

/* Returns a detached mount. `users` is a user namespace, or -1 for that of the host. */
int serve_fuse(int users, unsigned attributes, const char *pid_file, char *const *words);
/* If the program was started under the name fusermount, acts as that and does not return. */
void act_as_fusermount(const char *program);

/* Each of the two programs defines this itself. */
int must(int result, const char *doing, const char *what);

#endif
