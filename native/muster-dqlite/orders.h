/* The commands that musterd sends to this process while it runs. */
#ifndef MUSTER_ORDERS_H
#define MUSTER_ORDERS_H

#include <signal.h>
#include <stdbool.h>

/* Reads standard input up to the list of members. Returns false if the input ends first. */
bool orders_await_members(void);

/*
 * Handles commands until standard input ends, one of the signals arrives, or musterd's pulse stops while other members could
 * elect a leader. `socket_path` is that of our own node.
 */
void orders_follow(const sigset_t *signals, const char *socket_path);

#endif
