import { relayUserExtraKey } from '../../api/access/relay.ts';
import { isMemberInGroups } from '../../api/access/restriction.ts';
import { restoreUserExtraKey } from '../../api/cluster/backup.ts';
import { withoutWitnesses } from '../../api/cluster/witness.ts';
import { isTrue } from '../../api/conditions.ts';
import type { Image } from '../../api/generated/image.ts';
import { images, members, restrictions } from '../../api/generated/resources.ts';
import { membersWithImage } from '../../api/image/image-source.ts';
import { restrictionName } from '../../api/names.ts';
import type { User } from '../authn/user.ts';
import { prefixOf } from '../registry/storage-key.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

const imagePrefix = prefixOf(images);

/** A member names itself for an upload that it relays. Redirects that upload if the namespace may not use the member. */
export const admitUploadMember: AdmissionRule = ({ kind, object, operation, place, user }, { store }) => {
  if (kind.prefix !== imagePrefix || operation !== 'create' || !isRelayed(user)) return undefined;
  const image = object as unknown as Image; // validated before admission
  const { source } = image.spec;
  const view = viewStore(store);
  const groups = view.get(restrictions, { ...place, name: restrictionName })?.spec.clusterGroups;
  if (source.member === undefined || isMemberInGroups(view.get(members, { name: source.member }), groups))
    return undefined;
  if (isContentOnMember(image, view)) return undefined;
  const chosen = withoutWitnesses(view.list(members)).find(
    (member) => isTrue(member.status, 'Online') && isMemberInGroups(member, groups),
  );
  // Without one, the Restriction refuses the Image.
  if (chosen === undefined) return undefined;
  return {
    object: { ...object, spec: { ...image.spec, source: { ...source, member: chosen.metadata.name } } },
  };
};

/** Whether a member writes for this user, and so has chosen the member of an Image. */
export function isRelayed({ extra = {} }: User): boolean {
  return relayUserExtraKey in extra || restoreUserExtraKey in extra;
}

/** Whether the Image is only another name for content that its member already stores for the namespace. */
export function isContentOnMember({ metadata, spec }: Image, view: StoreView): boolean {
  const { digest, source } = spec;
  return (
    digest !== undefined &&
    view
      .list(images, metadata.namespace)
      .some(
        (other) => other.status?.digest === digest && membersWithImage(other).includes(source.member ?? ''),
      )
  );
}
