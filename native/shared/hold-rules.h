#ifndef HOLD_RULES_H
#define HOLD_RULES_H

/* Loads rules for nftables, or says why not and exits. A table that has an owner lasts as long as this process. */
void hold_rules(const char *rules);

#endif
