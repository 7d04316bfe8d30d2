import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { from, lastValueFrom, mergeMap, toArray } from 'rxjs';
import { backupSchedules } from '../../../src/api/generated/resources.ts';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { runMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { applyImage } from '../workloads/instances.ts';
import { disruptions, type Disruption, type DisruptionName } from './disruptions.ts';
import { Subject } from './subject.ts';

/** The second disruption starts when the instance shows this phase of the first. */
export type Pair = readonly [first: DisruptionName, phase: string, second: DisruptionName];

export const names = Object.keys(disruptions) as DisruptionName[];

/** Every ordered pair in every phase. A set has one strategy, and an evacuated member cannot be evacuated again. */
export const allPairs: readonly Pair[] = names.flatMap((first) =>
  Object.keys(disruptions[first].phases).flatMap((phase) =>
    names
      .filter((second) => new Set([first, second].flatMap((one) => get(one).needsSet ?? [])).size < 2)
      .filter((second) => first !== 'evacuation' || second !== 'evacuation')
      .map((second): Pair => [first, phase, second]),
  ),
);

export function get(name: DisruptionName): Disruption {
  return disruptions[name];
}

export async function prepareDisruptions(cluster: TestCluster): Promise<void> {
  await applyImage(cluster);
  await runMuster(cluster, ['project', 'create', 'other']);
  await runMuster(cluster, [
    'profile',
    'device',
    'add',
    'default',
    'root',
    'disk',
    'path=/',
    'pool=local',
    '-n',
    'other',
  ]).catch(
    () => undefined, // the new namespace may have got a root disk already
  );
}

export function mapAtOnce<T, R>(
  items: readonly T[],
  count: number,
  work: (item: T) => Promise<R>,
): Promise<R[]> {
  return lastValueFrom(from(items).pipe(mergeMap(work, count), toArray()));
}

const newName = (prefix: string): string => prefix + randomBytes(3).toString('hex');

/** Launches a subject for each list of disruptions, and backs up those that are to be overwritten. */
export async function launchSubjects(
  cluster: TestCluster,
  api: ClusterApi,
  uses: readonly (readonly DisruptionName[])[],
  spec: InstanceSpec = {},
): Promise<readonly Subject[]> {
  const schedule = newName('b');
  const entries = uses.map((own) => ({
    subject: new Subject(api, newName('s'), own.flatMap((one) => get(one).needsSet ?? [])[0]),
    labels: own.includes('overwrite') ? { backup: schedule } : {},
  }));
  await mapAtOnce(entries, 6, ({ subject, labels }) => subject.launch(labels, spec));
  if (uses.flat().includes('overwrite')) {
    const place = path.join(cluster.directory, schedule);
    await mkdir(place);
    await runMuster(cluster, [
      'backup',
      'create',
      schedule,
      place,
      '--member',
      'n1',
      '--selector',
      `backup=${schedule}`,
      '--encryption=none',
    ]);
    await runMuster(cluster, ['backup', 'run', schedule]);
    const backup = (await cluster.get(backupSchedules, schedule)).status?.lastRun?.id;
    for (const { subject } of entries) Object.assign(subject, { backup, schedule });
  }
  await mapAtOnce(entries, 6, ({ subject }) => subject.mark('after'));
  return entries.map(({ subject }) => subject);
}

/** Runs the pairs, each on an instance of its own, and fails with all that went wrong. */
export async function runPairs(cluster: TestCluster, pairs: readonly Pair[]): Promise<void> {
  await using api = cluster.openApi(1);
  // An evacuation takes the whole member, so it is either the first of all pairs at once, or the second of only one.
  const batches = Map.groupBy(pairs, ([first, , second], index) =>
    second === 'evacuation' ? index : first === 'evacuation' ? 'evacuated' : 'others',
  );
  const faults: string[] = [];
  for (const [key, batch] of batches) {
    const subjects = await launchSubjects(
      cluster,
      api,
      batch.map(([first, , second]) => [first, second]),
    );
    const watching = Promise.withResolvers<true>();
    let unwatched = key === 'evacuated' ? batch.length : 1;
    const whenAllWatch = async (): Promise<void> => {
      if ((unwatched -= 1) <= 0) watching.resolve(true);
      await watching.promise;
    };
    const restore = (): Promise<string> => runMuster(cluster, ['cluster', 'restore', 'n3', '--yes']);
    // One evacuation moves all of them, eight at a time.
    if (key === 'evacuated') for (const subject of subjects) subject.waitMs += batch.length * 10_000;
    const cases = batch.map((pair, index) => ({ pair, subject: subjects[index] ?? assert.fail() }));
    await mapAtOnce(
      cases,
      key === 'evacuated' ? Infinity : batch[0]?.[0] === 'overwrite' ? 3 : 8,
      ({ pair, subject }) =>
        runPair(subject, pair, whenAllWatch, restore).catch((error: unknown) => {
          faults.push(`${pair.join(' / ')} (${subject.id}): ${(error as Error).message.slice(0, 3_000)}`);
        }),
    );
    await mapAtOnce(subjects, Infinity, (subject) => subject.removeAll());
    if (key !== 'others') await restore();
  }
  assert(faults.length === 0, faults.join('\n\n'));
}

async function runPair(
  subject: Subject,
  [firstName, phase, secondName]: Pair,
  whenAllWatch: () => Promise<void>,
  restoreMember: () => Promise<unknown>,
): Promise<void> {
  const first = get(firstName);
  const second = get(secondName);
  const ended = new AbortController();
  let later: Promise<string | undefined> | undefined;
  const start = (): void => void (later = findRefusal(second, subject));
  await subject.onFirst(first.phases[phase] ?? assert.fail(`no phase ${phase}`), start, ended.signal);
  await whenAllWatch();
  const firstRefusal = await findRefusal(first, subject);
  // A phase that is shorter than a report is not always shown. The second then follows the first.
  const secondRefusal = await (later ?? (ended.abort(), findRefusal(second, subject)));
  ended.abort();

  for (const [refusal, holder] of [
    [firstRefusal, second],
    [secondRefusal, first],
  ] as const) {
    const isGone =
      holder.endsInstance === true &&
      /deleted|deletion|not found|there is no|already exists/.test(refusal ?? '');
    assert(refusal === undefined || holder.holder.test(refusal) || isGone, `refused: ${refusal}`);
  }
  assert(
    firstRefusal === undefined || secondRefusal === undefined,
    `both refused: ${firstRefusal}; ${secondRefusal}`,
  );
  // An evacuation leaves an instance that a Transfer has claimed, and its copy, if that is on the same member.
  if (secondName === 'evacuation' && firstName === 'transfer') await restoreMember();
  const done = [firstRefusal ?? first, secondRefusal ?? second].filter((one) => typeof one !== 'string');
  await checkData(subject, done);
}

export function findRefusal({ run }: Disruption, subject: Subject): Promise<string | undefined> {
  return run(subject).then(
    () => undefined,
    (error: unknown) => (error as Error).message,
  );
}

/** Only a disruption that has succeeded, and is meant to, may have erased something. Either of two may have been the last. */
export async function checkData(subject: Subject, done: readonly Disruption[]): Promise<void> {
  const { root, volume, diary } = await subject.readData();
  const roots = done.flatMap((one) => one.root ?? []);
  assert(
    (roots.length > 0 ? roots : ['after']).some((one) => one === root),
    `the root disk has "${root}"`,
  );
  assert.equal(volume, done.flatMap((one) => one.volume ?? [])[0] ?? 'after');
  if (roots.length === 0) assert.match(diary, /^(start stop )+start$/);
}
