import { isDeepStrictEqual } from 'node:util';
import { restoredByAnnotation } from '../../api/cluster/backup.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { clusters } from '../../api/generated/resources.ts';
import { listUngranted } from '../../api/instance/automatic-grants.ts';
import { unacceptedAnnotation } from '../../api/instance/awaited-grant.ts';
import { musterGroup } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { listRouteNeeds } from '../../api/network/automatic-grants.ts';
import { instancePrefix, profilePrefix } from '../quota/prefixes.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import type { AdmissionRule } from './admission-rule.ts';

/**
 * An automatic grant covers only what an administrator wrote. This marks what a tenant could otherwise slip into one: a
 * profile with a request for host access, and an instance that changes while it is imported. A tenant cannot remove the mark.
 */
export const admitUnaccepted: AdmissionRule = (
  { kind, object, stored, subresource, user },
  { authorizer },
) => {
  const isProfile = kind.prefix === profilePrefix;
  if ((!isProfile && kind.prefix !== instancePrefix) || object === undefined || subresource !== undefined)
    return undefined;
  // A profile's spec is a part of an instance's.
  const [before, after] = [stored, object] as unknown as [Instance | undefined, Instance]; // validated before admission
  const marks = before?.metadata.annotations ?? {};
  const isImporting = restoredByAnnotation in marks && before?.status?.imageDigest === undefined;
  const isSuspect =
    (isProfile || isImporting) && !isDeepStrictEqual(before?.spec, after.spec) && needsGrant(after);
  if (!isSuspect && !(unacceptedAnnotation in marks)) return undefined;
  const granting = { verb: 'patch', group: musterGroup, resource: clusters.plural, name: clusterName };
  if (authorizer.decide(user, granting).isAllowed) return undefined;
  const annotations = { ...after.metadata.annotations, [unacceptedAnnotation]: 'true' };
  return { object: withMetadata(object, { ...metadataOf(object), annotations }) };
};

function needsGrant(layer: Instance): boolean {
  return (['container', 'virtual-machine'] as const).some((type) => {
    const instance = { ...layer, spec: { ...layer.spec, type } };
    return listUngranted(undefined, instance, []).length + listRouteNeeds(instance, []).length > 0;
  });
}
