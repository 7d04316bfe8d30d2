import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../api/generated/instance.ts';
import * as kinds from '../../api/generated/resources.ts';
import { entriesMatchInstance } from '../../api/instance/host-access.ts';
import { systemNamespace } from '../../api/names.ts';
import { parseKey } from '../../api/resource.ts';
import { storedBytesInclude } from '../../apiserver/builtin-controllers/ownership-index.ts';
import { prefixOf } from '../../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../../apiserver/schema/decode-json.ts';
import type { StoredEntry } from '../../consensus/store/store.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import type { Scenario } from '../scenario.ts';

const prefix = prefixOf(kinds.instances);

/** Returns the instances that a write of another object can erase, restart or disconnect. No other instances are decoded. */
export function listDependentInstances(scenario: Scenario): readonly Instance[] {
  const entries = [
    ...listRebuilt(scenario),
    ...listWithOtherDevices(scenario),
    ...listOnNetworks(scenario),
    ...listWithoutAcl(scenario),
    ...listWithoutGrant(scenario),
  ];
  return [...new Map(entries.map(({ key, value }) => [key, value])).values()]
    .map((value) => decodeStoredJson(value) as Instance) // validated when written
    .filter(({ metadata }) => !isDeleting(metadata));
}

function listEntries({ store }: Scenario, namespace?: string): readonly StoredEntry[] {
  return store.range(namespace === undefined ? prefix : `${prefix}${namespace}/`).entries;
}

/** The instances that a change of an Image or a Profile can rebuild or move to another pool. */
function listRebuilt(scenario: Scenario): readonly StoredEntry[] {
  return [...scenario.listTransitions(kinds.images), ...scenario.listTransitions(kinds.profiles)]
    .flatMap(({ after }) => after?.metadata.namespace ?? [])
    .flatMap((namespace) => listEntries(scenario, namespace))
    .filter((entry) =>
      ['"rebuild', '"Rebuild"', '"moveToPool"'].some((text) => storedBytesInclude(entry, text)),
    );
}

function listWithOtherDevices(scenario: Scenario): readonly StoredEntry[] {
  return scenario
    .listTransitions(kinds.profiles)
    .flatMap(({ before, after }) =>
      before === undefined ||
      after === undefined ||
      isDeepStrictEqual(before.spec.devices, after.spec.devices)
        ? []
        : listEntries(scenario, after.metadata.namespace),
    );
}

function listOnNetworks(scenario: Scenario): readonly StoredEntry[] {
  return scenario.listTransitions(kinds.networks).flatMap(({ before, after }) => {
    const irrelevant = { description: undefined, config: undefined, dns: undefined };
    // A deletion disconnects no instance, and admission already returns a Warning for it.
    if (before === undefined || after === undefined) return [];
    if (isDeepStrictEqual({ ...before.spec, ...irrelevant }, { ...after.spec, ...irrelevant })) return [];
    const isUser = (entry: StoredEntry): boolean =>
      storedBytesInclude(entry, `"network":"${before.metadata.name}"`);
    const ofProfiles = prefixOf(kinds.profiles);
    const using = scenario.store.range(ofProfiles).entries.filter(isUser);
    const namespaces = new Set(using.map(({ key }) => parseKey(key.slice(ofProfiles.length)).namespace));
    return listEntries(scenario).filter(
      (entry) => isUser(entry) || namespaces.has(parseKey(entry.key.slice(prefix.length)).namespace),
    );
  });
}

/** An ACL in the system namespace may guard whole networks. For other ACLs, admission warns of the deletion. */
function listWithoutAcl(scenario: Scenario): readonly StoredEntry[] {
  const isDeleted = scenario
    .listTransitions(kinds.networkACLs)
    .some(({ before, after }) => before?.metadata.namespace === systemNamespace && after === undefined);
  return isDeleted ? listEntries(scenario) : [];
}

function listWithoutGrant(scenario: Scenario): readonly StoredEntry[] {
  const named = scenario
    .listTransitions(kinds.clusters)
    .flatMap(({ before, after }) =>
      (before?.spec?.hostAccess ?? []).filter(
        (grant) => after?.spec?.hostAccess?.some((kept) => isDeepStrictEqual(kept, grant)) !== true,
      ),
    )
    .flatMap(({ instances = [] }) => instances);
  if (named.length === 0) return [];
  return listEntries(scenario).filter(({ key }) =>
    entriesMatchInstance(named, parseKey(key.slice(prefix.length))),
  );
}
