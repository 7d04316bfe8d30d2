#ifndef MUSTER_FILES_H
#define MUSTER_FILES_H

#include <stdbool.h>

/*
 * Runs one file operation in the file system of the calling process, and returns an errno, or 0:
 *
 *   get PATH                      a line that describes it; then its bytes or, of a directory, such a line for each entry
 *   put PATH MODE USER GROUP [parents]
 *                                 atomically creates or replaces a file with the content of standard input;
 *                                 `parents`: with the directories above it. A `+` before USER or GROUP makes that ID required
 *   look PATH                     like `get`, but a symlink is described itself, followed by its target
 *   update PATH MODE USER GROUP   like `put`, but an existing file keeps its mode and owner
 *   append PATH                   appends standard input to an existing file
 *   mkdir PATH MODE USER GROUP    creates a directory, unless it exists
 *   symlink PATH TARGET           creates a symlink, unless the same one exists
 *   sftp [read]                   serves SFTP on standard input and output; ENOSYS without a server
 *   delete PATH [all]             `all`: a directory with everything in it
 *   pack PATH                     writes a tar archive of it, under the last part of its name
 *   unpack PATH [USER GROUP [MODE]]
 *                                 extracts an archive in that directory; the owner of all entries and the mode of regular
 *                                 files may be given. With all three words, `-` stands for one that is not given
 *   freeze MILLISECONDS           only in muster-guest: see its `freeze.c`
 *
 * ERANGE means that a required ID of `put`, or an ID given to `unpack`, is outside the ID map. Nothing was written then.
 * A line is type, mode, user, group, size, seconds since 1970 and name, and ends with a NUL. Numbers are decimal, a mode is octal.
 */
int serve_files(char **words);

/* Set by muster-sftp: runs the OpenSSH server that is loaded in this process. */
extern int (*loaded_sftp_server)(char **words);
/* Returns only if OpenSSH's server is not installed. */
int exec_sftp_server(char **words);

int freeze_file_systems(int most_ms);
int pack(const char *path);
int unpack(const char *directory, const char *user, const char *group, const char *mode);

/* Writes everything, or returns false with `errno` set. */
bool write_all(int fd, const void *bytes, size_t length);
/* Returns less than `length` only at the end of the input, or -1 with `errno` set. */
ssize_t read_full(int fd, void *bytes, size_t length);
/* Creates the directory and its missing parents. */
bool make_directories(char *path);

#endif
