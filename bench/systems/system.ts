import { setTimeout as delay } from 'node:timers/promises';

import type { LabMember } from '../../scripts/lab/spec.ts';

/** Each system has a pool of each driver under the driver's name; that of btrfs lies in a loop file. */
export const pools = ['btrfs', 'dir'] as const;

export interface Launch {
  readonly image: string;
  readonly pool: string;
  /** Else the cluster chooses. */
  readonly member?: string;
}

/** A cluster, asked over HTTPS at its first member. Each call resolves when the API says that the thing is done. */
export interface System {
  readonly name: string;
  readonly members: readonly LabMember[];
  addImage(name: string, file: string): Promise<void>;
  launch(name: string, launch: Launch): Promise<void>;
  waitForAddress(name: string): Promise<void>;
  start(name: string): Promise<void>;
  stop(name: string): Promise<void>;
  /** Of one that is stopped. */
  delete(name: string): Promise<void>;
  setEvacuated(member: string, isEvacuated: boolean): Promise<void>;
  /** The member that it runs on, if it runs. */
  findRunning(name: string): Promise<string | undefined>;
  /** Runs `true` unless said, with its output connected. It has to succeed. */
  exec(name: string, command?: readonly string[]): Promise<void>;
  push(name: string, content: Buffer): Promise<void>;
}

/** What a system does with the disk of an instance that is stopped. Each has one snapshot at most. */
export interface Disks extends Pick<System, 'delete'> {
  create(name: string, launch: Required<Launch>): Promise<void>;
  snapshot(name: string): Promise<void>;
  restore(name: string): Promise<void>;
  /** A new instance from the snapshot of another. */
  copy(from: string, name: string, launch: Required<Launch>): Promise<void>;
}

export type DiskSystem = Disks & System;

/** For whatever one call waits for, also on a busy machine. */
export const timeoutMs = 300_000;

/** Milliseconds of making a cluster, in which the making of its hosts has no part. */
export interface Forming {
  readonly firstMs: number;
  readonly joinsMs: readonly number[];
  /** From the last join until three members vote. */
  readonly votersMs: number;
}

/** For what no API announces. */
export async function poll(what: string, isThere: () => Promise<boolean>, everyMs = 20): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  while (!(await isThere())) {
    if (performance.now() > endMs) throw new Error(`waited ${timeoutMs} ms in vain for ${what}`);
    await delay(everyMs);
  }
}

export function namesOf(prefix: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `${prefix}-${index}`);
}

export async function time(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return performance.now() - startedMs;
}

export async function forEachAtOnce<T>(
  items: readonly T[],
  atOnce: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  const left = items.values();
  const workers = Array.from({ length: atOnce }, async () => {
    for (const item of left) await work(item);
  });
  await Promise.all(workers);
}

export async function discard(system: System, names: readonly string[]): Promise<void> {
  await forEachAtOnce(names, 10, async (name) => {
    // Before that its init may not listen to signals yet.
    await system.waitForAddress(name);
    await system.stop(name);
    await system.delete(name);
  });
}

/** One instance on each member, so that each has the image in this pool before anything is measured. */
export async function warmUp(system: System, launch: Launch): Promise<void> {
  for (const { name } of system.members) await system.launch(`warm-${name}`, { ...launch, member: name });
  await discard(
    system,
    system.members.map(({ name }) => `warm-${name}`),
  );
}
