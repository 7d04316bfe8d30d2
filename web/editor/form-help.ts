import type { StatusCause } from '../../src/api/api-error.ts';
import { namespaces } from '../../src/api/builtin.ts';
import { instanceProfiles } from '../../src/api/defaults.ts';
import * as kinds from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { valueAt } from '../../src/base/json-object.ts';
import { listNames } from '../api/objects.ts';
import { profilesInNamespaceOf } from '../api/relations.ts';
import { formatPath, type Change, type Path } from '../model/changes.ts';
import { describeCause } from '../model/form-texts.ts';
import type { AnyResource } from '../model/kinds.ts';
import { parseFieldPath } from '../model/schema.ts';
import { formatValue } from '../model/words.ts';
import type { FormHelp } from './schema-form.tsx';

/** For each field name, the kind whose object names are suggested. */
const named = new Map<string, AnyResource>([
  ['acls', kinds.networkACLs],
  ['cluster', kinds.clusterLinks],
  ['clusterGroup', kinds.clusterGroups],
  ['image', kinds.images],
  ['instance', kinds.instances],
  ['member', kinds.members],
  ['namespace', namespaces],
  ['namespaces', namespaces],
  ['network', kinds.networks],
  ['placementGroup', kinds.placementGroups],
  ['pool', kinds.storagePools],
  ['profiles', kinds.profiles],
  ['remote', kinds.imageRemotes],
  ['volume', kinds.storageVolumes],
]);

/** The existing profiles of an instance that is being edited, in order. */
export function listProfilesOf(edited: KubernetesObject): readonly KubernetesObject[] {
  const given = valueAt(edited, ['spec', 'profiles']);
  const names = instanceProfiles({ profiles: Array.isArray(given) ? given.map(String) : undefined });
  return names.flatMap((name) => profilesInNamespaceOf(edited)(name) ?? []);
}

export function buildFormHelp(
  edited: KubernetesObject,
  causes: readonly StatusCause[],
  theirs: readonly Change[],
): FormHelp {
  const isAt = (a: Path, b: Path): boolean => formatPath(a) === formatPath(b);
  return {
    errorAt(path) {
      const cause = causes.find(({ field = '' }) => isAt(parseFieldPath(field), path));
      return cause && describeCause(cause.message);
    },
    hasErrorWithin: (path) =>
      path.length > 0 &&
      causes.some(({ field = '' }) => isAt(parseFieldPath(field).slice(0, path.length), path)),
    newsAt(path) {
      const change = theirs.find((one) => isAt(one.path, path));
      if (change === undefined) return undefined;
      return `Another client just ${change.after === undefined ? 'removed this' : `set this to ${formatValue(change.after)}`}.`;
    },
    inheritedAt(path) {
      if (edited.kind !== kinds.instances.kind || path[0] !== 'spec' || path[1] === 'description')
        return undefined;
      return listProfilesOf(edited)
        .map((profile) => ({ value: valueAt(profile, path), from: `profile ${profile.metadata.name}` }))
        .findLast(({ value }) => value !== undefined);
    },
    suggest(path) {
      const resource = named.get(path.findLast((key) => !/^\d+$/.test(key)) ?? '');
      return resource && listNames(resource, edited.metadata.namespace);
    },
  };
}
