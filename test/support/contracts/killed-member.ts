import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import type {
  PoolRef,
  SnapshotRef,
  StorageDriver,
  StorageStep,
  VolumeImage,
} from '../../../src/hostagent/storage/driver.ts';
import { planPool } from '../../../src/hostagent/storage/plan.ts';
import { CutCommands, type Cut, type Started } from './cut-commands.ts';

export interface KilledWorld {
  readonly commands: CommandRunner;
  /** As a musterd has it that has just started. */
  readonly openDriver: (commands: CommandRunner) => Promise<StorageDriver>;
  readonly pool: PoolRef;
  readonly image: VolumeImage;
  /** What there is of the pool by the backend's own tools, without what differs from run to run. Also when it is not there. */
  readonly takeStock: () => string;
  /** The commands to cut at, where each is dear: those that change something and that no cheaper world has. By default all. */
  readonly isStep?: (line: string) => boolean;
}

export type Task = StorageStep | ((driver: StorageDriver, pool: PoolRef) => Promise<unknown>);

const signal = new AbortController().signal;

/** A driver that is opened again whenever its musterd has been killed. */
export class KilledMember {
  readonly #world: KilledWorld;
  readonly #dead: CutCommands[] = [];
  #life: { readonly commands: CutCommands; readonly driver: Promise<StorageDriver> };

  constructor(world: KilledWorld) {
    this.#world = world;
    this.#life = this.#start();
  }

  async apply(task: Task, cut?: Cut): Promise<readonly Started[]> {
    const { pool } = this.#world;
    const { commands } = this.#life;
    const driver = await this.#life.driver;
    commands.begin(cut);
    await (typeof task === 'function' ? task(driver, pool) : driver.apply(pool, task, signal));
    return [...commands.steps];
  }

  /** False where the task has ended well without coming to that command. */
  async cutOff(task: Task, cut: Cut): Promise<boolean> {
    const { commands } = this.#life;
    await Promise.race([this.apply(task, cut), commands.died]).catch((error: unknown) => {
      if (!commands.hasCut) throw error;
    });
    const { hasCut } = commands;
    commands.begin();
    if (hasCut && cut.victim === 'musterd') {
      this.#dead.push(commands);
      this.#life = this.#start();
    }
    return hasCut;
  }

  async attach(name: string, seen = this.#observe()): Promise<string> {
    const volume = (await seen).volumes.find((one) => one.name === name) ?? assert.fail(`${name} is lost`);
    if (volume.isDetached === true) await this.apply({ action: 'attachVolume', name });
    return volume.rootfs;
  }

  async listVolumes(): Promise<string> {
    return (await this.#observe()).volumes
      .map(({ name }) => name)
      .toSorted()
      .join();
  }

  async readLetter(snapshot: SnapshotRef): Promise<string> {
    const packed = await (await this.#life.driver).pack?.(this.#world.pool, snapshot, signal);
    const input = await buffer(packed ?? assert.fail('the driver packs nothing'));
    return execFileSync('tar', ['-xzO', './letter'], { input, encoding: 'utf8' });
  }

  /** Tidies as the agent of pools does, and answers all that there is then. */
  async settle() {
    const seen = this.#observe();
    const found = await seen;
    if (found.exists) for (const step of planPool(found)) await this.apply(step);
    const volumes: Record<string, readonly unknown[]> = {};
    for (const name of found.volumes.map((one) => one.name).toSorted()) {
      const rootfs = await this.attach(name, seen);
      const letter = join(rootfs, 'letter');
      volumes[name] = [
        statSync(join(rootfs, 'bin/busybox'), { throwIfNoEntry: false })?.size,
        existsSync(letter) && readFileSync(letter, 'utf8'),
      ];
    }
    const tidied = found.hasLeftovers ? await this.#observe() : found;
    const snapshots = tidied.snapshots.map(({ volume, snapshot }) => `${volume}@${snapshot}`).toSorted();
    return { ...tidied, volumes, snapshots, stock: this.#world.takeStock() };
  }

  bury(): void {
    for (const one of this.#dead) one.bury();
  }

  async #observe() {
    return (await this.#life.driver).observe(this.#world.pool, signal);
  }

  #start() {
    const commands = new CutCommands(this.#world.commands, this.#world.isStep);
    return { commands, driver: this.#world.openDriver(commands) };
  }
}
