#ifndef MUSTER_COMPLAIN_H
#define MUSTER_COMPLAIN_H

/* Writes one line to standard error, which musterd copies into its log. */
void complain(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
