#ifndef MUSTER_VOTERS_H
#define MUSTER_VOTERS_H

/* Asks the node behind this socket for the number of voters in its Raft configuration. Returns -1 if it does not answer. */
int count_voters(const char *socket_path);

#endif
