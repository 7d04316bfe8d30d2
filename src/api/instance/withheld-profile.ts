import { instanceProfiles } from '../defaults.ts';
import type { Instance, InstanceStatusProfileLimit } from '../generated/instance.ts';
import type { Profile } from '../generated/profile.ts';
import { listReferences, type SecretOrConfigMapRef } from './inputs.ts';

/** An Instance or an InstanceSet. */
export interface ProfileConsumer {
  readonly status?:
    { readonly profileLimits?: readonly InstanceStatusProfileLimit[] | undefined } | undefined;
}

/** An entry of `readable`. The name `*` stands for all objects of the kind. */
export function formatReadableReference({ kind, name }: Pick<SecretOrConfigMapRef, 'kind' | 'name'>): string {
  return `${kind}/${name}`;
}

/**
 * Returns a reference in the profile that the instance or set must not use. Admission cannot check a profile that is
 * created after it is named, so it records what the user who named it may read.
 */
export function findForbiddenProfileRef(
  { status }: ProfileConsumer,
  { metadata, spec }: Profile,
): SecretOrConfigMapRef | undefined {
  const limit = status?.profileLimits?.find(({ name }) => name === metadata.name);
  if (limit === undefined || (limit.uid !== undefined && limit.uid === metadata.uid)) return undefined;
  const { readable = [] } = limit;
  return listReferences(spec).find(
    (one) =>
      ![one, { ...one, name: '*' }].some((wanted) => readable.includes(formatReadableReference(wanted))),
  );
}

/** Returns why the instance must not start with its profiles, if one has such a reference. */
export function describeForbiddenProfileRef(
  instance: Instance,
  getProfile: (name: string) => Profile | undefined,
): string | undefined {
  for (const name of instanceProfiles(instance.spec)) {
    const profile = getProfile(name);
    const withheld = profile && findForbiddenProfileRef(instance, profile);
    if (withheld !== undefined)
      return `profile "${name}" was created later and references ${withheld.kind} "${withheld.name}", which the user who named the profile may not get; remove the profile from its spec, or from the template of its set, and add it again as a user who may`;
  }
  return undefined;
}
