#ifndef HOLD_RULES_H
#define HOLD_RULES_H

/* Loads nftables rules, or prints the error and exits. A table with the owner flag lasts as long as this process. */
void hold_rules(const char *rules);

#endif
