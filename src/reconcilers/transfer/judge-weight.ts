import { instanceProfiles } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import type { Origin } from './judge-plan.ts';

// No schema has judged what another cluster answers. To lay profiles over one another takes the product of these numbers,
// on the one thread of the member that leads, and then on that of the next. The first two are above what the schemas allow.
const most = { profiles: 50, settings: 1_000, layered: 2_000_000 };

export function judgeInstanceWeight({ spec }: Instance): string | undefined {
  return instanceProfiles(spec).length > most.profiles
    ? `an instance has more than ${most.profiles} profiles`
    : undefined;
}

export function judgeProfileWeight(profile: Profile): string | undefined {
  return countSettings(profile) > most.settings
    ? `a profile has more than ${most.settings} settings`
    : undefined;
}

export function judgeOriginWeight({ instances, getProfile }: Origin): string | undefined {
  let layered = 0;
  for (const { spec } of instances) {
    for (const name of instanceProfiles(spec)) {
      layered += 1 + countSettings(getProfile(name));
      if (layered > most.layered) return 'the instances have too many settings from profiles';
    }
  }
  return undefined;
}

function countSettings(profile: Profile | undefined): number {
  const { description: _description, ...parts } = profile?.spec ?? {};
  // A text counts by its letters, as it does where a map is expected.
  return Object.values<unknown>(parts).reduce<number>(
    (sum, part) => sum + 1 + Object.keys(part ?? {}).length,
    0,
  );
}
