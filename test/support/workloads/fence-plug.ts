// Debian's fence_dummy keeps the state of its plug in a file. It writes "off", waits, and reports what the file says then.
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';

import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { cutPower } from './replication.ts';

/** Until it is disposed of, each attempt to switch the plug off fails. */
export function holdPlugOn(plug: string): AsyncDisposable {
  const release = new AbortController();
  const holding = (async () => {
    while (await sleep(200, !release.signal.aborted))
      if ((await readFile(plug, 'utf8')) === 'off') await writeFile(plug, 'on');
  })();
  return {
    async [Symbol.asyncDispose]() {
      release.abort();
      await holding;
    },
  };
}

/** Waits until the plug is switched off, and powers the cluster's only member off. Returns when that was asked for. */
export async function cutPowerWhenFenced(cluster: TestCluster, plug: string): Promise<number> {
  await eventually('the power cut', 150_000, async () => assert.equal(await readFile(plug, 'utf8'), 'off'));
  const fencedAtMs = Date.now();
  {
    // On a busy machine the cut outlasts the agent's wait. A real device does not report "off" for a host that runs.
    await using _held = holdPlugOn(plug);
    await cutPower(cluster);
  }
  await writeFile(plug, 'off');
  return fencedAtMs;
}
