import assert from 'node:assert/strict';
import path from 'node:path';
import { buildBusyboxMachine } from '../../../scripts/build-machine-image.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { runMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';

/** An emulated CPU on a busy machine. */
export const bootMs = 300_000;

/** As "guest", from the file guest.qcow2 in the cluster's directory. */
export async function importMachineImage(cluster: TestCluster): Promise<void> {
  const file = path.join(cluster.directory, 'guest.qcow2');
  await buildBusyboxMachine(file);
  await runMuster(cluster, ['image', 'import', '--vm', file]);
}

/** What tests do with one instance. */
export function driveMachine(cluster: () => TestCluster, name: string) {
  const until = (
    what: string,
    isRight: (status: NonNullable<Instance['status']>) => boolean,
  ): Promise<Instance> =>
    eventually(`${name} ${what}`, bootMs, async () => {
      const seen = await cluster().get(instances, name);
      const isCurrent = seen.status?.observedGeneration === seen.metadata.generation;
      assert(isCurrent && isRight(seen.status ?? {}), JSON.stringify(seen.status));
      return seen;
    });
  return {
    until,
    untilReady: () => until('is ready', (status) => isTrue(status, 'Ready')),
    untilTold: (text: RegExp) =>
      until(`says ${text.source}`, ({ conditions }) => text.test(JSON.stringify(conditions))),
    patch: (spec: object) =>
      cluster().kubectl(['patch', 'instance', name, '--type=merge', '-p', JSON.stringify({ spec })]),
    /** Tries a command inside until it succeeds. */
    untilTrue: (command: string) =>
      cluster().kubectl(['exec', name, '--', 'sh', '-c', `until ${command}; do sleep 0.5; done`], {
        timeoutMs: 60_000,
      }),
    sh: async (script: string) =>
      (await cluster().kubectl(['exec', name, '--', 'sh', '-c', script], { timeoutMs: bootMs })).trim(),
  };
}
