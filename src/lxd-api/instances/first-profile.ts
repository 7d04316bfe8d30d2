// A new namespace's profile `default` has devices, so that it can run instances at once. In LXD it has none, and scripts add
// `root`, which lxc refuses if it exists. So these devices are hidden from LXD's clients, and stay until a client adds a root disk.
import { toLxdName } from '../../api/formats/lxd-name.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { profiles } from '../../api/generated/resources.ts';
import { defaultProfile } from '../../api/names.ts';
import { guardOf, readSpellings, withSpellings } from '../../lxd/views/spellings.ts';
import type { Call } from '../call.ts';
import { changeObject, findObject } from '../objects.ts';

const section = 'hiddenDevices';

export async function blankFirstProfile(call: Call): Promise<void> {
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
  const marks = names.map((name) => [name, [guardOf(profile.spec.devices?.[name]), null]] as const);
  return withSpellings(profile, section, new Map(marks));
}

/** A device that has been changed in another way is shown again. */
export function splitDevices<T>(
  profile: Profile,
  all: Readonly<Record<string, T>>,
): Readonly<Record<'hidden' | 'shown', Record<string, T>>> {
  const marks = readSpellings(profile, section);
  const { hidden = [], shown = [] } = Object.groupBy(Object.entries(all), ([name]) =>
    marks.get(name)?.[0] === guardOf(profile.spec.devices?.[name]) ? 'hidden' : 'shown',
  );
  return { hidden: Object.fromEntries(hidden), shown: Object.fromEntries(shown) };
}

export function withoutHidden(profile: Profile): Profile {
  return {
    ...profile,
    spec: { ...profile.spec, devices: splitDevices(profile, profile.spec.devices ?? {}).shown },
  };
}
