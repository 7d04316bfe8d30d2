import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CommandRunner } from '../../src/hostagent/exec/command.ts';
import type {
  PoolRef,
  StorageDriver,
  StorageStep,
  VolumeImage,
  VolumeOrigin,
} from '../../src/hostagent/storage/driver.ts';
import { planPool } from '../../src/hostagent/storage/plan.ts';
import { CutCommands, type Cut } from './cut-commands.ts';

export interface KilledWorld {
  readonly commands: CommandRunner;
  /** As a musterd has it that has just started. */
  readonly openDriver: (commands: CommandRunner) => Promise<StorageDriver>;
  readonly pool: PoolRef;
  readonly image: VolumeImage;
  /** What there is of the pool by the backend's own tools, without what differs from run to run. Also when it is not there. */
  readonly takeStock: () => string;
}

interface Operation {
  readonly step: StorageStep;
  /** Back to where the step has work to do. */
  readonly undo: readonly StorageStep[];
  /** Written into the volume before each try. */
  readonly letter?: string;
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
  }),
  rebuilding: (from) => ({ step: { action: 'rebuildVolume', volume: web, from }, undo: [], letter: 'old' }),
  restoring: () => ({ step: restore, undo: [], letter: 'after' }),
  shrinking: () => ({ step: limit(32), undo: [limit(48)] }),
  growing: () => ({ step: limit(48), undo: [limit(32)] }),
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

/** Cuts each operation off at each of its commands. The pool does not exist yet, and is gone at the end. */
export function describeKilledSteps(name: string, open: () => KilledWorld, { hasSizes = true } = {}): void {
  for (const victim of ['musterd', 'tool'] as const) {
    describe(`${name} with ${victim === 'tool' ? 'the tool' : victim} killed at each step`, function () {
      this.bail(true);
      let member: Member;
      before(async () => {
        member = await startMember(open());
      });
      after(() => member.bury());

      const toCome = Object.entries(operations).filter(
        ([title]) => hasSizes || !['shrinking', 'growing'].includes(title),
      );
      for (const entry of toCome) {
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
          await cutEverywhere(member, describeOperation(from), victim);
        });
      }
    });
  }
}

async function cutEverywhere(
  member: Member,
  { step, undo, letter }: Operation,
  victim: Cut['victim'],
): Promise<void> {
  const prepare = async (): Promise<void> => {
    for (const one of undo) await member.apply(one);
    await writeLetter(member, letter);
  };
  await member.apply(step);
  await prepare();
  const before = await member.listVolumes();
  const tookMs = await member.apply(step);
  const want = await member.settle();
  assert(tookMs.length > 0, 'it has started no command');
  for (const [index, ms] of tookMs.entries()) {
    try {
      await prepare();
      await member.cutOff(step, { victim, index, afterMs: Math.ceil(ms * partOfRun) });
      const meanwhile = await member.listVolumes();
      assert(
        [before, Object.keys(want.volumes).join()].includes(meanwhile),
        `meanwhile it has "${meanwhile}"`,
      );
      await member.apply(step);
      assert.equal(JSON.stringify(await member.settle()), JSON.stringify(want));
    } catch (cause) {
      throw new Error(`killed at command ${index + 1} of ${tookMs.length}`, { cause });
    }
  }
}

async function writeLetter(member: Member, letter: string | undefined): Promise<void> {
  if (letter !== undefined) writeFileSync(join(await member.attach(web), 'letter'), letter);
}

type Member = Awaited<ReturnType<typeof startMember>>;

async function startMember({ commands: real, openDriver, pool, takeStock }: KilledWorld) {
  const dead: CutCommands[] = [];
  let commands = new CutCommands(real);
  let driver = await openDriver(commands);
  const observe = () => driver.observe(pool, signal);

  async function apply(step: StorageStep, cut?: Cut): Promise<readonly number[]> {
    commands.begin(cut);
    await driver.apply(pool, step, signal);
    return [...commands.tookMs];
  }

  async function attach(name: string, seen = observe()): Promise<string> {
    const volume = (await seen).volumes.find((one) => one.name === name) ?? assert.fail(`${name} is lost`);
    if (volume.isDetached === true) await apply({ action: 'attachVolume', name });
    return volume.rootfs;
  }

  return {
    apply,
    attach,
    listVolumes: async () =>
      (await observe()).volumes
        .map(({ name }) => name)
        .toSorted()
        .join(),
    bury: () => dead.forEach((one) => one.bury()),
    async cutOff(step: StorageStep, cut: Cut): Promise<void> {
      await Promise.race([Promise.allSettled([apply(step, cut)]), commands.died]);
      commands.begin();
      if (cut.victim === 'tool') return;
      dead.push(commands);
      commands = new CutCommands(real);
      driver = await openDriver(commands);
    },
    /** Tidies as the agent of pools does, and answers all that there is then. */
    async settle() {
      const seen = observe();
      const found = await seen;
      if (found.exists) for (const step of planPool(found)) await apply(step);
      const volumes: Record<string, readonly unknown[]> = {};
      for (const name of found.volumes.map((one) => one.name).toSorted()) {
        const rootfs = await attach(name, seen);
        const letter = join(rootfs, 'letter');
        volumes[name] = [
          existsSync(join(rootfs, 'bin/busybox')),
          existsSync(letter) && readFileSync(letter, 'utf8'),
        ];
      }
      return { ...(found.hasLeftovers ? await observe() : found), volumes, stock: takeStock() };
    },
  };
}
