import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { findCondition } from '../../../src/api/conditions.ts';
import { elapse } from '../elapse.ts';
import { eventually } from '../eventually.ts';
import { type HostFacts, listHostFacts, type DriftHost } from './host-facts.ts';

export interface Drift {
  /** The host before the set-up. */
  readonly before: HostFacts;
  /** The containers whose limits and mounts are changed too. */
  readonly guests?: readonly string[];
  /** Chooses among the facts. By default, all. */
  readonly only?: RegExp;
  /** This instance may report the loss of a device, instead of getting it back. */
  readonly reporter?: string;
}

/** Less than any resync, and more than the polling of files. */
const repairMs = 40_000;

/** Undoes each fact that the set-up has added, and waits until all hold again. Returns the commands that it ran. */
export async function checkDrift(
  host: DriftHost,
  { before, guests = [], only = /./, reporter }: Drift,
): Promise<readonly string[]> {
  const pids = await Promise.all(guests.map(async (name) => (await host.getInstance(name)).status?.pid ?? 0));
  const countRepairs = () => readFileSync(host.logFile, 'utf8').split('the host has drifted').length;
  // The first comparison of what is new follows within this time.
  await elapse(3_000, 'expiry');
  let facts = await listHostFacts(host, pids);
  const added = [...facts.keys()].filter(
    (fact) => !before.has(fact) || fact.includes('ipv4/conf/all/forwarding'),
  );
  const ran: string[] = [];
  const reported = new Set<string>();
  for (const fact of added.filter((one) => only.test(one)))
    for (const command of facts.get(fact) ?? []) {
      const repairs = countRepairs();
      await host.run(command);
      ran.push(command);
      await eventually(`the repair after "${command}"`, repairMs, async () => {
        facts = await listHostFacts(host, pids);
        const lost = added.filter((one) => !facts.has(one) && !reported.has(one));
        if (reporter !== undefined && lost.length > 0) {
          const { status } = await host.getInstance(reporter);
          const message = findCondition(status, 'Serving')?.message ?? '';
          assert(
            message.includes('its host lacks') && message.includes(nameLoss(fact)),
            `${message}; lost: ${lost.join()}`,
          );
          for (const one of lost) reported.add(one);
        } else assert.deepEqual(lost, []);
        // The log has every repair, and Events are limited in rate. These two have Events of their own.
        if (!/^mount |muster-plug|swtpm/.test(fact))
          assert(countRepairs() > repairs, 'the repair was not reported');
      });
    }
  return ran;
}

/** Returns what the report of a lost device has to contain. Anything else must be repaired. */
function nameLoss(fact: string): string {
  return /^interface mv\w+|(?<=has mounted )\S+|virtiofsd/.exec(fact)?.[0] ?? fact;
}
