import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SnapshotRef, StorageStep, VolumeOrigin } from '../../../src/hostagent/storage/driver.ts';
import { readOffer, type VolumeSource } from '../../../src/hostagent/storage/transfer/volume-transfer.ts';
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
  /** It keeps the former content as this volume, which is deleted before the next operation. */
  readonly keeps?: string;
}

const signal = new AbortController().signal;
const digest = `sha256:${'0'.repeat(64)}`;
const web = 'default_web_1';
const twin = 'default_twin_1';
const other = 'default_other_1';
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
  'restoring with the trash': () => ({
    step: { action: 'restoreSnapshot', ...first, keepAs: other },
    undo: [remove(other)],
    letter: 'kept',
    keeps: other,
  }),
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
      it(`reaches the same end state for ${title} after a kill at any step`, async () => {
        const from = { kind: 'image', digest, image: open().image } as const;
        // Those that a pattern has left out are done plainly.
        for (const [, earlier] of toCome.splice(0, toCome.indexOf(entry))) {
          const { keeps, letter, step } = earlier(from);
          if (keeps !== undefined) continue;
          await writeLetter(member, letter);
          await member.apply(step);
        }
        toCome.shift();
        await cutEverywhere(member, describeOperation(from));
      });
    }
  });
}

/** The run after a cut is itself cut, at the first command that has not had its turn. All is set back only when one comes by none. */
async function cutEverywhere(
  member: KilledMember,
  { step, undo, letter, makes, keeps }: Operation,
): Promise<void> {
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
  if (keeps !== undefined)
    assert.deepEqual([want.volumes[keeps]?.[1], want.volumes[web]?.[1]], [letter, 'before']);
  for (const victim of ['musterd', 'tool'] as const) {
    const toCut = new Set(steps.keys());
    for (const earliest of toCut) {
      const done: number[] = [];
      try {
        await prepare();
        for (
          let cut = aim(victim, steps, earliest);
          await member.cutOff(step, cut);
          cut = aim(victim, steps, toCut)
        ) {
          toCut.delete(cut.index);
          done.push(cut.index);
          const meanwhile = await member.listVolumes();
          assert(
            // Between the two renames of a replacement, only the kept volume exists.
            [before, Object.keys(want.volumes).join(), keeps].includes(meanwhile),
            `meanwhile it has "${meanwhile}"`,
          );
        }
        assert.deepEqual(await member.settle(), want);
        if (makes !== undefined) assert.equal(await member.readLetter(makes), 'before');
      } catch (cause) {
        const lines = done.map((index) => `${index + 1}: ${steps[index]?.line.slice(-200) ?? ''}`);
        throw new Error([`${victim} killed at these of ${steps.length} commands`, ...lines].join('\n'), {
          cause,
        });
      }
    }
    // A later run may need a few commands less than the first.
    assert(toCut.size <= steps.length / 4, `${toCut.size} of ${steps.length} commands were never reached`);
  }
  if (keeps !== undefined) await member.apply(remove(keeps));
}

/** At one command of a fresh run, by its number; or at any of several in a run that goes on after a cut. */
function aim(victim: Cut['victim'], steps: readonly Started[], at: ReadonlySet<number> | number) {
  return {
    victim,
    index: -1,
    afterMs: 0,
    isDue(started: readonly Started[]): boolean {
      this.index = typeof at === 'number' ? started.length - 1 : recognize(steps, started);
      this.afterMs = Math.ceil((steps[this.index]?.tookMs ?? 0) * partOfRun);
      return typeof at === 'number' ? this.index === at : at.has(this.index);
    },
  };
}

/** Which of the steps the last one started is: the only one that has the most of the same commands before it, else -1. */
function recognize(steps: readonly Started[], started: readonly Started[]): number {
  const alike = steps.map((_, index) => {
    const differing = started.toReversed().findIndex(({ line }, back) => line !== steps[index - back]?.line);
    return differing === -1 ? started.length : differing;
  });
  const most = Math.max(...alike);
  const isSure = most > 1 && alike.indexOf(most) === alike.lastIndexOf(most);
  return isSure ? alike.indexOf(most) : -1;
}

async function writeLetter(member: KilledMember, letter: string | undefined): Promise<void> {
  if (letter !== undefined) writeFileSync(join(await member.attach(web), 'letter'), letter);
}
