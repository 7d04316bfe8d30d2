import { isApiError } from '../../api/api-error.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, members, networks, snapshots } from '../../api/generated/resources.ts';
import { keyInNamespaceOf, keyOf, resourcePath } from '../../api/resource.ts';
import {
  selectShownSnapshots,
  toLxdInstance,
  toLxdSnapshot,
  toLxdWritableFields,
  type InstanceView,
  type ReferencedObjects,
} from '../../lxd/views/instance-view.ts';
import { toLxdInstanceState, type Usage } from '../../lxd/views/state-view.ts';
import { requestOnce } from '../../runtime/request.ts';
import type { Call } from '../call.ts';
import { pathOf, replyWithList, widenToAllProjects } from '../collection.ts';
import { etagOf } from '../etag.ts';
import { listIfAllowed, listObjects } from '../objects.ts';
import { syncResponse, type Reply } from '../reply.ts';
import { getInstance, isInCollection, readRelatedObjects } from './read-related-objects.ts';
import { isLxdBackup, selectSnapshots } from '../../api/storage/snapshot-names.ts';
import { toLxdBackup } from '../streams/backups.ts';
import { confineError, mapConfined } from '../../base/confine-error.ts';

/** If a member does not answer in this time, only the usage of its instances is omitted. */
const usageMs = 5_000;
const usagesAtOnce = 16;

export async function listInstances(given: Call): Promise<Reply> {
  const call = widenToAllProjects(given);
  const all = (await listObjects(call, instances)).filter((one) => isInCollection(call, one));
  const around = await readRelatedObjects(call, all);
  const show =
    call.recursion > 1
      ? await prepareFullView(call, all, around)
      : (one: Instance) => toLxdInstance(one, around);
  // A client would take a missing instance for deleted.
  const views = all.map((one) =>
    confineError(
      one,
      () => show(one),
      (problem) => show(withoutSettings(one, problem)),
    ),
  );
  return replyWithList(call, views, ({ name, project }) => pathOf([call.collection, name], project));
}

export async function readInstance(call: Call): Promise<Reply> {
  const instance = await getInstance(call);
  const around = await readRelatedObjects(call, [instance]);
  const view =
    call.recursion > 0
      ? (await prepareFullView(call, [instance], around))(instance)
      : toLxdInstance(instance, around);
  return syncResponse(view, etagOf(toLxdWritableFields(instance, around)));
}

export async function readState(call: Call): Promise<Reply> {
  const instance = await getInstance(call);
  const [around, usages, lans] = await Promise.all([
    readRelatedObjects(call, [instance]),
    readUsages(call, [instance]),
    readNetworks(call),
  ]);
  return syncResponse(
    toLxdInstanceState(instance, toLxdInstance(instance, around), usages.get(instance.metadata.uid), lans),
  );
}

function withoutSettings(
  { apiVersion, kind, metadata, spec, status = {} }: Instance,
  problem: string,
): Instance {
  return {
    apiVersion,
    kind,
    metadata: { ...metadata, annotations: {} },
    spec: { type: spec.type, profiles: [], description: `its settings cannot be shown: ${problem}` },
    status: { member: status.member, state: status.state },
  };
}

async function prepareFullView(
  call: Call,
  all: readonly Instance[],
  around: ReferencedObjects,
): Promise<(instance: Instance) => InstanceView> {
  const selector = all.length === 1 ? `spec.of.name=${all[0]?.metadata.name ?? ''}` : undefined;
  const [taken = [], usages, lans] = await Promise.all([
    listIfAllowed(call, snapshots, selector),
    readUsages(call, all),
    readNetworks(call),
  ]);
  const byInstance = Map.groupBy(selectShownSnapshots(taken), (one) =>
    keyInNamespaceOf(one, one.spec.of.name),
  );
  const backups = Map.groupBy(selectSnapshots(taken, 'Instance').filter(isLxdBackup), (one) =>
    keyInNamespaceOf(one, one.spec.of.name),
  );
  return (instance) => {
    const own = byInstance.get(keyOf(instance));
    const exports = backups.get(keyOf(instance));
    const view = toLxdInstance(instance, around);
    const state = toLxdInstanceState(instance, view, usages.get(instance.metadata.uid), lans);
    return {
      ...view,
      state,
      snapshots: own === undefined ? null : mapConfined(own, (one) => toLxdSnapshot(one, instance, around)),
      backups: exports === undefined ? null : mapConfined(exports, toLxdBackup),
    };
  };
}

async function readNetworks(call: Call) {
  return new Map((await listIfAllowed(call, networks))?.map((one) => [one.metadata.name, one]));
}

/** Returns usage by instance uid. Sends one request per member, or per instance if the caller may not read members. */
async function readUsages(
  call: Call,
  all: readonly Instance[],
): Promise<ReadonlyMap<string | undefined, Usage | undefined>> {
  const usages = new Map<string | undefined, Usage | undefined>();
  const ask = <T>(path: string): Promise<T | undefined> =>
    requestOnce<T>(call.endpoint, { method: 'GET', path: `${path}/state` }, usageMs, call.signal).catch(
      (error: unknown) => {
        if (!isApiError(error)) throw error;
        return undefined;
      },
    );
  const running = all.filter(({ status }) => status?.state === 'Running' || status?.state === 'Frozen');
  const readMember = async ([name, own]: readonly [string, readonly Instance[]]): Promise<void> => {
    const whole =
      own.length > 1
        ? await ask<{ instances: Record<string, Usage> }>(resourcePath(members, { name }))
        : undefined;
    const waiting = own.values();
    const endMs = call.clock.monotonicMs() + usageMs;
    const lane = async (): Promise<void> => {
      for (const { metadata } of waiting) {
        if (whole !== undefined) usages.set(metadata.uid, whole.instances[metadata.uid ?? '']);
        else if (call.clock.monotonicMs() < endMs)
          usages.set(metadata.uid, await ask<Usage>(resourcePath(instances, metadata)));
      }
    };
    await Promise.all(Array.from({ length: usagesAtOnce }, lane));
  };
  await Promise.all([...Map.groupBy(running, ({ status }) => status?.member ?? '')].map(readMember));
  return usages;
}
