import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SnapshotRef, StorageStep, VolumeOrigin } from '../../src/hostagent/storage/driver.ts';
import { readOffer, type VolumeSource } from '../../src/hostagent/transfer/volume-transfer.ts';
import type { Cut, Started } from './cut-commands.ts';
import { KilledMember, type KilledWorld, type Task } from './killed-member.ts';

interface Operation {
  readonly step: Task;
  /** Back to where the step has work to do. */
  readonly undo: readonly StorageStep[];
  /** Written into the volume before each try. */
  readonly letter?: string;
  /** It makes this one, which has to hold the first letter. */
  readonly makes?: SnapshotRef;
}

const signal = new AbortController().signal;
const digest = `sha256:${'0'.repeat(64)}`;
const [web, twin, other] = ['default_web_1', 'default_twin_1', 'default_other_1'];
const first = { volume: web, snapshot: 'first' };
// Tools look first and act last.
const partOfRun = 0.8;

const create = (name: string, from: VolumeOrigin): StorageStep => ({
  action: 'createVolume',
  volume: { name, from },
});
const remove = (name: string): StorageStep => ({ action: 'deleteVolume', name });
const createPool: StorageStep = { action: 'createPool', sizeBytes: 1024 ** 3 };
const snapshot: StorageStep = { action: 'createSnapshot', ...first };
const restore: StorageStep = { action: 'restoreSnapshot', ...first };
const limit = (mebibytes: number): StorageStep => ({
  action: 'limitVolume',
  name: web,
  sizeBytes: mebibytes * 1024 ** 2,
});

/** The passes of a move. One member is both its ends, so the commands of both are cut. */
const transfer: Task = async (driver, pool) => {
  const source: VolumeSource = (call, until, input) => driver.send(pool, { volume: web, call, input }, until);
  const reception = { volume: twin, source, offer: await readOffer(source, signal), tag: 'cut' };
  for (const isChanging of [true, false])
    await driver.receive(pool, { ...reception, isChanging }, signal, () => undefined);
  await Array.fromAsync(source({ kind: 'end', tag: reception.tag }, signal));
};

/** Each begins where the one before has ended. */
const operations: Readonly<Record<string, (from: Extract<VolumeOrigin, { kind: 'image' }>) => Operation>> = {
  'making the pool': () => ({ step: createPool, undo: [{ action: 'deletePool' }] }),
  'making a volume of a new image': (from) => ({
    step: create(web, from),
    undo: [remove(web), { action: 'deleteImage', digest }],
  }),
  'taking a snapshot': () => ({
    step: snapshot,
    undo: [{ action: 'deleteSnapshot', ...first }],
    letter: 'before',
    makes: first,
  }),
  rebuilding: (from) => ({ step: { action: 'rebuildVolume', volume: web, from }, undo: [], letter: 'old' }),
  restoring: () => ({ step: restore, undo: [], letter: 'after' }),
  shrinking: () => ({ step: limit(32), undo: [limit(48)] }),
  growing: () => ({ step: limit(48), undo: [limit(32)] }),
  'sending and receiving': () => ({
    step: transfer,
    undo: [remove(twin)],
    letter: 'sent',
    makes: { ...first, volume: twin },
  }),
  copying: () => ({ step: create(twin, { kind: 'snapshot', ...first }), undo: [remove(twin)] }),
  'deleting a snapshot': () => ({ step: { action: 'deleteSnapshot', ...first }, undo: [snapshot] }),
  'deleting a volume with a snapshot': () => ({
    step: remove(web),
    undo: [create(web, { kind: 'volume', volume: twin }), snapshot],
  }),
  'renaming a volume with a snapshot': () => ({
    step: { action: 'renameVolume', volume: twin, to: other },
    undo: [
      { action: 'renameVolume', volume: other, to: twin },
      { action: 'createSnapshot', volume: twin, snapshot: 'first' },
    ],
  }),
  'deleting the last volume': () => ({ step: remove(other), undo: [create(other, { kind: 'nothing' })] }),
  'deleting the pool': () => ({ step: { action: 'deletePool' }, undo: [createPool] }),
};

/** Cuts each operation off at each of its commands. The pool does not exist yet, and is gone after the last operation. */
export function describeKilledSteps(
  name: string,
  open: () => KilledWorld,
  { hasSizes = true, only = /./ } = {},
): void {
  describe(`${name} with musterd or the tool killed at each step`, function () {
    this.bail(true);
    let member: KilledMember;
    before(() => {
      member = new KilledMember(open());
    });
    after(() => member.bury());

    const toCome = Object.entries(operations).filter(
      ([title]) => hasSizes || !['shrinking', 'growing'].includes(title),
    );
    for (const entry of toCome.filter(([title]) => only.test(title))) {
      const [title, describeOperation] = entry;
      it(`ends ${title} in the same place`, async () => {
        const from = { kind: 'image', digest, image: open().image } as const;
        // Those that a pattern has left out are done plainly.
        for (const [, earlier] of toCome.splice(0, toCome.indexOf(entry))) {
          const { letter, step } = earlier(from);
          await writeLetter(member, letter);
          await member.apply(step);
        }
        toCome.shift();
        await cutEverywhere(member, describeOperation(from));
      });
    }
  });
}

/** The run after a cut is itself cut at the next command, for as long as it comes by that. Only then is all set back. */
async function cutEverywhere(member: KilledMember, { step, undo, letter, makes }: Operation): Promise<void> {
  const prepare = async (): Promise<void> => {
    for (const one of undo) await member.apply(one);
    await writeLetter(member, letter);
  };
  await member.apply(step);
  await prepare();
  const before = await member.listVolumes();
  const steps = await member.apply(step);
  const want = await member.settle();
  assert(steps.length > 0, 'it has started no command');
  for (const victim of ['musterd', 'tool'] as const) {
    for (let index = 0; index < steps.length;) {
      const begin = index;
      try {
        await prepare();
        while (await member.cutOff(step, { victim, ...aimAt(steps, index, index === begin) })) {
          index++;
          const meanwhile = await member.listVolumes();
          assert(
            [before, Object.keys(want.volumes).join()].includes(meanwhile),
            `meanwhile it has "${meanwhile}"`,
          );
        }
        assert.deepEqual(await member.settle(), want);
        if (makes !== undefined) assert.equal(await member.readLetter(makes), 'before');
      } catch (cause) {
        const last = steps[index - 1]?.line ?? '';
        throw new Error(`${victim} killed at commands ${begin + 1} to ${index} of ${steps.length}: ${last}`, {
          cause,
        });
      }
      assert(index > 0, 'nothing was cut');
      // This run has needed fewer commands than the first.
      if (index === begin) break;
    }
  }
}

/** A run that goes on after a cut has other commands before that one, which is then known by as many before it as make it unique. */
function aimAt(steps: readonly Started[], index: number, isFresh: boolean): Omit<Cut, 'victim'> {
  const afterMs = Math.ceil((steps[index]?.tookMs ?? 0) * partOfRun);
  if (isFresh) return { afterMs, isDue: ({ length }) => length === index + 1 };
  const countAlike = (some: readonly Started[]): number => {
    const differing = some.toReversed().findIndex(({ line }, back) => line !== steps[index - back]?.line);
    return differing === -1 ? some.length : differing;
  };
  const ofEarlier = steps.slice(0, index).map((_, at) => countAlike(steps.slice(0, at + 1)));
  return { afterMs, isDue: (started) => countAlike(started) > Math.max(1, ...ofEarlier) };
}

async function writeLetter(member: KilledMember, letter: string | undefined): Promise<void> {
  if (letter !== undefined) writeFileSync(join(await member.attach(web), 'letter'), letter);
}
