import assert from 'node:assert/strict';
import { eventually } from '../eventually.ts';

interface Guest {
  readonly name: string;
  /** The image and the flags of `muster create`. */
  readonly init: string;
  readonly rootPool: string;
  readonly volumePool: string;
}

const writer = 'while :; do echo >>/root/log; echo >>/data/log; sleep 0.01; done';

/** A guest appends to its root disk and then to its volume. After a restore of both, the root disk is ahead by at most one. */
export async function checkWriteOrder(
  run: (words: readonly string[]) => Promise<string> | string,
  { name, init, rootPool, volumePool }: Guest,
): Promise<void> {
  const muster = (line: string, ...rest: readonly string[]) => run([...line.split(' '), ...rest]);
  await muster(`volume create ${volumePool} ${name}`);
  await muster(`create ${init} ${name} --storage ${rootPool}`);
  await muster(`volume attach ${volumePool} ${name} ${name} /data`);
  await muster(`start ${name}`);
  const inside = (script: string) =>
    eventually(
      `${name} has its volume`,
      300_000,
      async () => await muster(`exec ${name} -- sh -ec`, `grep -q ' /data ' /proc/mounts; ${script}`),
    );
  await inside(
    `setsid sh -c '${writer}' </dev/null >/dev/null 2>&1 & until [ -s /data/log ]; do sleep 0.1; done`,
  );
  await muster(`snapshot ${name} whole --with-volumes`);
  await muster(`restore ${name} whole`);
  const [onRoot = 0, onVolume = 0] = (await inside('stat -c %s /root/log /data/log')).split('\n').map(Number);
  assert(
    onVolume > 0 && [0, 1].includes(onRoot - onVolume),
    `the root disk has ${onRoot}, and the volume ${onVolume}`,
  );
  await muster(`delete ${name} --force`);
}
