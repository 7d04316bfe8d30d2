// Hides the initial devices of a namespace's profile `default` from LXD's clients until one adds a root disk. Muster adds
// them so that instances can run at once. In LXD that profile is empty, so scripts add `root`, and lxc fails if it exists.
import { toLxdName } from '../../api/formats/lxd-name.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { profiles } from '../../api/generated/resources.ts';
import { defaultProfile } from '../../api/names.ts';
import { shortHashOfField, readVerbatimValues, withVerbatimValues } from '../../lxd/views/spellings.ts';
import type { Call } from '../call.ts';
import { changeObject, findObject } from '../objects.ts';

const section = 'hiddenDevices';

export async function presentEmptyDefaultProfile(call: Call): Promise<void> {
  const profile = await findObject(call, profiles, defaultProfile);
  const description = `Default LXD profile for project ${toLxdName(call.namespace)}`;
  if (profile !== undefined)
    await changeObject(call, profiles, profile, (stored) =>
      hideDevices(
        { ...stored, spec: { ...stored.spec, description } },
        Object.keys(stored.spec.devices ?? {}),
      ),
    );
}

export function hideDevices(profile: Profile, names: readonly string[]): Profile {
  const marks = names.map((name) => [name, [shortHashOfField(profile.spec.devices?.[name]), null]] as const);
  return withVerbatimValues(profile, section, new Map(marks));
}

/** Splits a profile's devices into hidden and shown ones. An initial device is shown once it has been changed. */
export function splitHiddenDevices<T>(
  profile: Profile,
  all: Readonly<Record<string, T>>,
): Readonly<Record<'hidden' | 'shown', Record<string, T>>> {
  const marks = readVerbatimValues(profile, section);
  const { hidden = [], shown = [] } = Object.groupBy(Object.entries(all), ([name]) =>
    marks.get(name)?.[0] === shortHashOfField(profile.spec.devices?.[name]) ? 'hidden' : 'shown',
  );
  return { hidden: Object.fromEntries(hidden), shown: Object.fromEntries(shown) };
}

export function withoutHiddenDevices(profile: Profile): Profile {
  return {
    ...profile,
    spec: { ...profile.spec, devices: splitHiddenDevices(profile, profile.spec.devices ?? {}).shown },
  };
}
