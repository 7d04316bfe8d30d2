// An instance must not lose an ACL by a move, a copy or replication. So its ACLs go with it, or it stays.
import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../api/generated/instance.ts';
import type { NetworkACL } from '../../api/generated/network-acl.ts';
import type { NetworkAddressSet } from '../../api/generated/network-address-set.ts';
import { instances, networkACLs, networkAddressSets } from '../../api/generated/resources.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { selectOwnAcls, type AclSubject } from '../../api/policy/applying-acls.ts';
import { listPeers } from '../../api/policy/compile-policy.ts';
import type { Resource } from '../../api/resource.ts';
import type { SourceNamespaceObjects } from '../../reconcilers/transfer/evaluate-plan.ts';
import { carriedMetadata, isKeptInSync, TransferRefused, type TransferContext } from './transfer-context.ts';

type GetProfile = SourceNamespaceObjects['getProfile'];

/** The target's profiles must be there already, because its NICs may name other ACLs. An ACL of the target's own is used as it is. */
export async function carryAcls(
  context: TransferContext,
  original: Instance,
  getProfile: GetProfile,
): Promise<void> {
  const { source, spec, target } = context;
  const acls = selectOwnAcls(await source.list(networkACLs), describeSubject(original, getProfile));
  if (acls.length === 0) return;
  const there = await target.readProfiles();
  const copy = describeSubject(original, there);
  if (!copy.devices.values().some(({ nic }) => nic !== undefined)) return;
  for (const acl of acls) {
    const { name } = acl.metadata;
    const existing = await target.get(networkACLs, name);
    const isCarried = existing === undefined || isKeptInSync(context, existing);
    if (!applies(isCarried ? acl : existing, copy))
      throw new TransferRefused(
        `NetworkACL ${name} protects it, but would not ${target.where}; make the ACL of that name there select it, or list it on the NIC of the profile there`,
      );
    if (!isCarried) continue;
    if (existing === undefined && spec.mode !== 'Replicate') await requireNoBystander(context, acl, there);
    await carryAddressSets(context, acl);
    await carry(context, networkACLs, acl, existing);
  }
}

function describeSubject(instance: Instance, getProfile: GetProfile): AclSubject {
  const { namespace = '', labels = {} } = instance.metadata;
  return { namespace, labels, devices: expandWithExistingProfiles(instance, getProfile).devices };
}

function applies(acl: NetworkACL, subject: AclSubject): boolean {
  return selectOwnAcls([acl], { ...subject, namespace: acl.metadata.namespace ?? '' }).length > 0;
}

/** A new ACL would close or open the traffic of the instances that it selects there. */
async function requireNoBystander(
  { spec, target }: TransferContext,
  acl: NetworkACL,
  getProfile: GetProfile,
): Promise<void> {
  const other = (await target.list(instances)).find(
    (one) =>
      one.metadata.name !== (spec.name ?? spec.of.name) && applies(acl, describeSubject(one, getProfile)),
  );
  if (other !== undefined)
    throw new TransferRefused(
      `its NetworkACL ${acl.metadata.name} would also apply to instance ${other.metadata.name} ${target.where}; create an ACL of that name there first`,
    );
}

async function carryAddressSets(context: TransferContext, acl: NetworkACL): Promise<void> {
  const { source, spec, target } = context;
  for (const name of new Set(listPeers(acl).flatMap(({ addressSet }) => addressSet ?? []))) {
    const [wanted, existing] = await Promise.all(
      [source, target].map((side) => side.get(networkAddressSets, name)),
    );
    if (wanted !== undefined && (existing === undefined || isKeptInSync(context, existing)))
      await carry(context, networkAddressSets, wanted, existing);
    // A standby may have addresses of its own. Elsewhere, the same name is a coincidence.
    else if (
      spec.mode !== 'Replicate' &&
      !isDeepStrictEqual(wanted?.spec.addresses, existing?.spec.addresses)
    )
      throw new TransferRefused(
        `its NetworkACL ${acl.metadata.name} uses address set ${name}, which has other addresses ${target.where}; create an ACL of that name there first`,
      );
  }
}

async function carry<T extends NetworkACL | NetworkAddressSet>(
  { target }: TransferContext,
  resource: Resource<T>,
  { metadata, spec }: T,
  existing: T | undefined,
): Promise<void> {
  if (existing !== undefined) await target.change(resource, existing, { ...existing, spec });
  else await target.create(resource, { metadata: carriedMetadata(metadata.name), spec } as T); // all that a new one needs
}
