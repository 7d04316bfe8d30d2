import { instanceProfiles } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { asObject, valueAt } from '../../base/json-object.ts';
import type { SourceNamespaceObjects } from './evaluate-plan.ts';

// Limits for another cluster's objects, which no schema has validated. Merging profiles costs profiles times settings, so a
// hostile cluster could block each leader's event loop in turn. The first two limits are above what the schemas allow.
const max = { profiles: 50, settings: 1_000, layered: 2_000_000 };

const layered = [
  'backup',
  'boot',
  'cloudInit',
  'config',
  'devices',
  'linux',
  'migration',
  'raw',
  'readiness',
  'resources',
  'security',
  'snapshots',
] as const;

/** Rejects a string in place of a map: copying it would create an entry per character, and use gigabytes for one response. */
export function findMalformedMapProblem(object: unknown): string | undefined {
  const { metadata, spec } = asObject(object);
  const { labels, annotations } = asObject(metadata);
  const parts = [...layered, 'standby'].map((key) => asObject(spec)[key]);
  return [object, metadata, labels, annotations, spec, ...parts, valueAt(spec, ['linux', 'sysctl'])].some(
    (one) => typeof one === 'string',
  )
    ? 'an object has a string where a map is expected'
    : undefined;
}

export function findInstanceSpecSizeProblem({ spec }: Instance): string | undefined {
  return instanceProfiles(spec).length > max.profiles
    ? `an instance has more than ${max.profiles} profiles`
    : undefined;
}

export function findProfileSpecSizeProblem(profile: Profile): string | undefined {
  return countSettings(profile) > max.settings
    ? `a profile has more than ${max.settings} settings`
    : undefined;
}

export function findTotalSpecSizeProblem({
  instances,
  getProfile,
}: SourceNamespaceObjects): string | undefined {
  let count = 0;
  for (const { spec } of instances) {
    for (const name of instanceProfiles(spec)) {
      count += 1 + countSettings(getProfile(name));
      if (count > max.layered) return 'the instances have too many settings from profiles';
    }
  }
  return undefined;
}

function countSettings(profile: Profile | undefined): number {
  const spec = profile?.spec ?? {};
  const maps = [...layered.map((key) => spec[key]), spec.linux?.sysctl];
  return maps.reduce((sum: number, map) => sum + Object.keys(map ?? {}).length, 0);
}
