import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { unlistedWrites } from '../../../src/apiserver/declared/report-unlisted-writes.ts';
import { silentLogger, type Logger } from '../../../src/base/logger.ts';
import { packTexts } from '../../../src/base/tar/plain-files.ts';
import type { StoredEntry } from '../../../src/consensus/store/store.ts';
import { createRandom } from '../../proof/random.ts';
import type { Actions, History } from '../history/action.ts';
import { runHistory, type Verdict } from '../history/run-history.ts';
import { Run } from '../history/run.ts';
import { build } from '../scene.ts';
import { setScene } from '../set-scene.ts';
import { createClusterAuthority, createMembers } from './create-members.ts';
import { releaseMemory } from './release-memory.ts';
import { seedRandomness } from './seeded-randomness.ts';
import { putPeer, SimWorld } from './sim-world.ts';
import { resetTime } from './virtual-time.ts';

export interface SimVerdict extends Verdict {
  /** The same for every run of the same history. */
  readonly trace: string;
  readonly simulatedSeconds: number;
}

const sceneMs = 100_000;

/** Runs histories one after the other, each on a copy of one cluster with the scene. */
export class Simulation {
  /** In memory, so that flushes take no time. */
  readonly #root = mkdtempSync('/dev/shm/muster-sim-');
  readonly #site = path.join(this.#root, 'site');
  readonly #template = path.join(this.#root, 'template');
  #entries: readonly StoredEntry[] = [];
  #world: SimWorld | undefined;

  constructor() {
    process.on('exit', () => rmSync(this.#root, { recursive: true, force: true }));
    unlistedWrites.subscribe((write) =>
      this.#world?.harm(9, `src/api/declared/writes.yaml does not list this write: ${String(write)}`),
    );
    // Either would end a real musterd.
    for (const name of ['uncaughtException', 'unhandledRejection'])
      process.on(name, (error: Error) => {
        if (this.#world === undefined) throw error;
        this.#world.harm(3, `a process crashed: ${error.stack}`);
      });
  }

  async prepare(logger = silentLogger): Promise<void> {
    const peers = await createMembers(this.#site, await createClusterAuthority(), 1);
    const image = path.join(this.#site, 'n1', 'import', 'default', 'busybox.tar');
    mkdirSync(path.dirname(image), { recursive: true });
    writeFileSync(
      image,
      packTexts(
        [
          [
            'metadata.yaml',
            `{ architecture: ${process.arch === 'x64' ? 'x86_64' : 'aarch64'}, creation_date: 1 }`,
          ],
          ['rootfs/init', ''],
        ],
        0,
      ),
    );
    const world = this.#createWorld(0, logger);
    await world.boot(peers.map((peer) => ({ ...putPeer(peer), revision: 1 }) as StoredEntry));
    await sleep(20_000);
    const own = [
      build('StoragePool', world.sharedPool, { driver: 'ceph' }),
      build('Image', 'busybox', { source: { file: 'busybox.tar', member: 'n1' } }),
    ];
    await setScene(new Run(world), own, 'full');
    await sleep(30_000);
    assert(performance.now() < sceneMs);
    this.#entries = world.raft.committed.range('').entries;
    cpSync(this.#site, this.#template, { recursive: true });
  }

  async run(actions: Actions, history: History, logger = silentLogger): Promise<SimVerdict> {
    resetTime(sceneMs);
    // Lets the last history's pending I/O end.
    await sleep(1);
    resetTime(sceneMs);
    releaseMemory();
    rmSync(this.#site, { recursive: true });
    cpSync(this.#template, this.#site, { recursive: true });
    const world = (this.#world = this.#createWorld(history.seed, logger));
    await world.boot(this.#entries);
    await sleep(5_000);
    const verdict = await runHistory(world, actions, history);
    this.#world = undefined;
    resetTime(performance.now());
    return {
      ...verdict,
      trace: world.trace.digest('hex'),
      simulatedSeconds: (performance.now() - sceneMs) / 1_000,
    };
  }

  #createWorld(seed: number, logger: Logger): SimWorld {
    const random = createRandom(seed);
    seedRandomness(random.fork('members'));
    return new SimWorld(this.#site, random.fork('hosts'), logger);
  }
}
