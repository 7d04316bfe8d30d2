import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { ignoreReasons } from '../../api/api-error.ts';
import { namespaces, secrets } from '../../api/builtin.ts';
import { describeLockPeriod } from '../../api/cluster/backup.ts';
import { findCondition } from '../../api/conditions.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import { backupSchedules, members } from '../../api/generated/resources.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { systemNamespace } from '../../api/names.ts';
import { readBucketAccess } from '../../backup/open-backup-store.ts';
import { isBucket } from '../../backup/backup-store.ts';
import { throttle } from '../../base/throttle.ts';
import { systemClock } from '../../base/clock.ts';
import { applyMergePatch } from '../../base/merge-patch.ts';
import { parseSelector } from '../../lxd/acl-rule.ts';
import { checkNotDeclared } from '../../workflows/check-not-declared.ts';
import { createClusterApi } from '../../runtime/create-cluster-api.ts';
import { retryDuringElection } from '../../runtime/retry-during-election.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { getMember } from '../cluster/shared/member-access.ts';
import type { WaitFlags } from '../program/flags.ts';
import { noteOnInterrupt } from '../shared/interrupt-note.ts';
import { openProgressLine } from '../shared/progress-line.ts';
import { UsageError } from '../../base/usage-error.ts';
import { deleteObjects } from '../shared/delete-object.ts';
import { chooseDefaultKeyFile, provideKey, requireOutside, type KeyFlags } from './key-file.ts';
import { nameScheduleSecret, requireNoOtherKey, storeInScheduleSecret } from './schedule-secret.ts';

const checkMs = 10_000;

type CreateFlags = KeyFlags & Pick<BackupSchedule['spec'], 'member'> & SettingFlags;

/** The flags that `create` and `set` share. An empty value stands for the default. */
interface SettingFlags extends Partial<
  Record<'keep' | 'keepDaily' | 'keepMonthly' | 'keepWeekly' | 'lockDays', number | ''>
> {
  readonly schedule?: string;
  readonly drill?: string;
  readonly drillSample?: number | '';
  readonly namespaces?: string;
  readonly selector?: string;
  readonly backupFormat?: 'full' | 'incremental';
}

export async function createSchedule(
  connection: ClusterConnection,
  name: string,
  to: string,
  flags: CreateFlags,
): Promise<void> {
  const { clusterApi, signal } = connection;
  if (!isBucket(to) && !to.startsWith('/'))
    throw new UsageError(
      `"${to}" is not a valid destination: write the absolute path of a directory, or https://HOST/BUCKET`,
    );
  if ((await clusterApi.get(backupSchedules, { name }, signal)) !== undefined)
    throw new UsageError(`schedule "${name}" already exists; change it with "muster backup set ${name}"`);
  await checkSelection(connection, flags);
  const member = await chooseMember(connection, to, flags.member);
  const { region, ...access } = isBucket(to) ? readBucketAccess(process.env) : { region: undefined };
  const secretName = nameScheduleSecret(name);
  const isEncrypted = flags.encryption !== 'none';
  const spec = {
    to,
    member,
    region,
    // Applying the patch drops its nulls.
    ...(applyMergePatch({}, readSettings(flags)) as object),
    credentialsSecretName: isBucket(to) ? secretName : undefined,
    ...(isEncrypted ? { keySecretName: secretName } : { encryption: 'None' as const }),
  };
  const wanted = {
    apiVersion: backupSchedules.apiVersion,
    kind: backupSchedules.kind,
    metadata: { name },
    spec,
  };
  const options = { fieldManager: 'muster', isForced: false };
  // This client shows no Warning about the missing Secret, which is created after its owner.
  const quiet = createClusterApi(connection.endpoint);
  await using _ = { [Symbol.asyncDispose]: () => quiet.close() };
  const writer = isEncrypted || isBucket(to) ? quiet : clusterApi;
  // A dry run first, so that a rejected schedule does not leave a new key behind.
  await writer.apply(backupSchedules, wanted, { ...options, isDryRun: true }, signal);
  const key = isEncrypted ? await provideScheduleKey(connection, wanted, flags.keyFile) : undefined;
  const created = await writer.create(backupSchedules, wanted, signal);
  if ('sessionToken' in access)
    console.error(`AWS_SESSION_TOKEN expires: keep Secret ${secretName} in ${systemNamespace} up to date`);
  const stringData = { ...access, ...(key !== undefined && { key }) };
  if (Object.keys(stringData).length > 0) await storeInScheduleSecret(connection, created, stringData);
  if (!isBucket(to)) await requireDestination(connection, name);
  if (!isEncrypted) warnOfExposure(to);
  if (writer === quiet && typeof flags.lockDays === 'number')
    console.error(`Warning: ${describeLockPeriod(flags.lockDays)}`);
  if (!flags.schedule) console.error('Without --schedule, it runs only on request.');
  console.error(`Schedule ${name} created; "muster backup run ${name}" runs it now`);
}

/** Only the member can see the directory. One that does not answer in time reports it in the schedule's status later. */
async function requireDestination({ clusterApi, signal }: ClusterConnection, name: string): Promise<void> {
  const bounded = { clusterApi, signal: AbortSignal.any([signal, AbortSignal.timeout(checkMs)]) };
  const ready = await watchUntil(bounded, backupSchedules, { name }, (seen) =>
    findCondition(seen?.status, 'Ready'),
  ).catch(() => undefined);
  if (ready?.reason !== 'DestinationMissing') return;
  await clusterApi.delete(backupSchedules, { name }, {}, signal);
  throw new Error(`${ready.message}; no schedule was created`);
}

export async function changeSchedule(
  connection: ClusterConnection,
  name: string,
  flags: KeyFlags & SettingFlags,
): Promise<void> {
  const settings = readSettings(flags);
  if (Object.keys(settings).length === 0 && (flags.keyFile ?? flags.encryption) === undefined)
    throw new UsageError('nothing to change; "muster backup set --help" lists the flags');
  await checkSelection(connection, flags);
  const schedule = await getSchedule(connection, name);
  // A merge would keep the labels of the former selector.
  const { selector } = schedule.spec;
  const former = Object.fromEntries(Object.keys(selector?.matchLabels ?? {}).map((key) => [key, null]));
  const replaced = flags.selector && {
    selector: {
      matchExpressions: null,
      matchLabels: { ...former, ...parseSelector(flags.selector).matchLabels },
    },
  };
  const encryption = await prepareEncryption(connection, schedule, flags);
  await change(connection, name, { ...settings, ...replaced, ...encryption });
  console.error(`Schedule ${name} changed`);
  if (flags.encryption === 'none') warnOfExposure(schedule.spec.to);
  if (flags.keyFile !== undefined && schedule.spec.keySecretName === undefined)
    console.error(
      'Its earlier backups stay unencrypted until they expire. If others could read them, change the Secrets, and run: muster cluster rotate-authority',
    );
}

/** Returns a merge patch for the spec. The key is stored first, so that no run misses it. */
async function prepareEncryption(
  connection: ClusterConnection,
  schedule: BackupSchedule,
  { keyFile, encryption }: KeyFlags,
): Promise<object> {
  if (encryption === 'none') return { encryption: 'None', keySecretName: null };
  if (keyFile === undefined) return {};
  const key = await provideScheduleKey(connection, schedule, keyFile);
  await storeInScheduleSecret(connection, schedule, { key });
  return { encryption: null, keySecretName: nameScheduleSecret(schedule.metadata.name) };
}

async function provideScheduleKey(
  connection: ClusterConnection,
  { metadata, spec }: Pick<BackupSchedule, 'metadata' | 'spec'>,
  given: string | undefined,
): Promise<string> {
  const secretName = nameScheduleSecret(metadata.name);
  const directory = isBucket(spec.to) ? undefined : spec.to;
  const file = given ?? (await chooseDefaultKeyFile(`${secretName}.key`, directory));
  if (directory !== undefined) await requireOutside(file, directory);
  // A file that exists may be a pipe, which can be read only once.
  const existing = existsSync(file) ? await provideKey(file) : undefined;
  for (const name of new Set([secretName, spec.keySecretName ?? secretName]))
    await requireNoOtherKey(connection, name, existing);
  return existing ?? provideKey(file);
}

function warnOfExposure(to: string): void {
  console.error(`The backups are not encrypted: anyone who can read ${to} gets every Secret and the CA key.`);
}

async function checkSelection({ clusterApi, signal }: ClusterConnection, flags: SettingFlags): Promise<void> {
  if (/[!()]|==/.test(flags.selector ?? ''))
    throw new UsageError(
      '--selector takes KEY=VALUE,...; write other requirements in spec.selector.matchExpressions',
    );
  for (const name of flags.namespaces ? flags.namespaces.split(',').map((one) => one.trim()) : [])
    if (name === '' || (await clusterApi.get(namespaces, { name }, signal)) === undefined)
      throw new UsageError(`--namespaces: namespace "${name}" not found`);
}

async function chooseMember(
  { clusterApi, signal }: ClusterConnection,
  to: string,
  named: string | undefined,
): Promise<string | undefined> {
  if (named !== undefined) return (await getMember(clusterApi, named, signal)).metadata.name;
  if (isBucket(to)) return undefined;
  const names = (await clusterApi.list(members, {}, signal)).items.map(({ metadata }) => metadata.name);
  if (names.length === 1) return names[0];
  throw new UsageError(`pass --member to choose which of ${names.join(', ')} has the directory ${to}`);
}

/** Requests a run and watches it. The cluster continues if this program exits. */
export async function runSchedule(
  connection: ClusterConnection,
  name: string,
  { wait }: WaitFlags,
): Promise<void> {
  const run = randomBytes(6).toString('hex');
  await change(connection, name, { run });
  if (wait === false) return;
  using _ = noteOnInterrupt(
    'the backup continues in the cluster; only deleting the schedule cancels it, which keeps its earlier backups',
  );
  using line = openProgressLine();
  const startMs = performance.now();
  const queuedAfterMs = 5_000;
  const requireOnline = createOnlineCheck(connection, 'backup');
  const finished = await watchUntil(connection, backupSchedules, { name }, async (seen) => {
    const { spec, status: { request, running, lastRun } = {} } =
      seen ?? (await getSchedule(connection, name));
    // Compare with the current `spec.run`, so that a run that another user has requested since also ends the wait.
    if (request === spec.run && running === undefined && lastRun !== undefined) return lastRun;
    await requireOnline(spec.member);
    const queued = request === spec.run ? '' : 'queued behind ';
    if (running !== undefined)
      line.show(`${queued}${running.id}: ${running.message ?? ''}`, running.byteProgress);
    else if (performance.now() - startMs > queuedAfterMs)
      line.show('queued behind the backups of other schedules');
    return undefined;
  });
  line.clear();
  reportRun(finished);
}

/** Returns a check that ends a wait which cannot succeed, because the member that runs the schedule is offline. */
export function createOnlineCheck(
  { clusterApi, signal }: ClusterConnection,
  work: 'backup' | 'drill',
): (member: string | undefined) => Promise<void> {
  return throttle(systemClock, 3_000, async (member: string | undefined) => {
    if (
      member !== undefined &&
      isMemberOffline(await retryDuringElection(() => getMember(clusterApi, member, signal)))
    )
      throw new Error(`member ${member} is offline; the ${work} runs when it is back`);
  });
}

function reportRun({
  id,
  state,
  message,
  missing = [],
}: NonNullable<NonNullable<BackupSchedule['status']>['lastRun']>): void {
  const said = `${id} ${state === 'Failed' ? 'has' : 'is'} ${state.toLowerCase()}: ${message}`;
  if (state !== 'Complete') throw new Error([said, ...missing.slice(1)].join('\n'));
  console.log(said);
}

export function suspendSchedule(connection: ClusterConnection, name: string): Promise<void> {
  return change(connection, name, { suspend: true });
}

export function resumeSchedule(connection: ClusterConnection, name: string): Promise<void> {
  return change(connection, name, { suspend: null });
}

export async function deleteSchedule(connection: ClusterConnection, name: string): Promise<void> {
  const schedule = await getSchedule(connection, name);
  const { spec } = schedule;
  const { clusterApi, signal } = connection;
  await checkNotDeclared(clusterApi, [{ resource: backupSchedules, object: schedule }], signal);
  // Look for other schedules that use the Secret from `create`, because it would be garbage-collected with this one.
  const secret = { namespace: systemNamespace, name: nameScheduleSecret(name) };
  const isShared = (await clusterApi.list(backupSchedules, {}, signal)).items.some(
    (other) =>
      other.metadata.name !== name &&
      [other.spec.keySecretName, other.spec.credentialsSecretName].includes(secret.name),
  );
  if (isShared)
    await clusterApi
      .mergePatch(secrets, secret, { metadata: { ownerReferences: null } }, {}, signal)
      .catch(ignoreReasons('NotFound'));
  await deleteObjects(connection, backupSchedules, [schedule], {
    done: `Schedule ${name} deleted; its backups remain in ${spec.to}`,
  });
  if (spec.keySecretName !== undefined) console.error('They are encrypted: keep your copy of the key.');
}

async function change(connection: ClusterConnection, name: string, spec: object): Promise<void> {
  await getSchedule(connection, name);
  await connection.clusterApi.mergePatch(backupSchedules, { name }, { spec }, {}, connection.signal);
}

export async function getSchedule(
  { clusterApi, signal }: ClusterConnection,
  name: string,
): Promise<BackupSchedule> {
  const found = await clusterApi.get(backupSchedules, { name }, signal);
  if (found === undefined)
    throw new UsageError(`schedule "${name}" not found; "muster backup list" lists the schedules`);
  return found;
}

/** Returns a merge patch for the spec of a BackupSchedule. */
function readSettings(flags: SettingFlags): Readonly<Record<string, unknown>> {
  const {
    schedule,
    keep,
    keepDaily,
    keepWeekly,
    keepMonthly,
    namespaces,
    selector,
    backupFormat: format,
  } = flags;
  const settings = {
    schedule,
    keep,
    keepDaily,
    keepWeekly,
    keepMonthly,
    lockDays: flags.lockDays,
    namespaces: namespaces && [...new Set(namespaces.split(',').map((name) => name.trim()))],
    drill:
      (flags.drill ?? flags.drillSample) === undefined
        ? undefined
        : toPatch({ schedule: flags.drill, sample: flags.drillSample }),
    selector: selector && parseSelector(selector),
    format: format && { full: 'Full', incremental: 'Incremental' }[format],
  };
  return toPatch(settings);
}

function toPatch(settings: object): Readonly<Record<string, unknown>> {
  const given = Object.entries(settings).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([field, value]) => [field, value === '' ? null : value]));
}
