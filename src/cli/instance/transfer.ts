import { randomBytes } from 'node:crypto';
import { transfers } from '../../api/generated/resources.ts';
import type { Transfer, TransferSpec } from '../../api/generated/transfer.ts';
import { findCondition } from '../../api/conditions.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { noteWorkContinuesOnInterrupt } from '../shared/interrupt-note.ts';
import { getInstance } from './shared/instance-access.ts';
import type { WaitFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { waitWithProgress } from '../shared/wait-until-ready.ts';
import { requireLink } from '../replicator/replicators.ts';
import { buildMemberAndPoolChanges } from './shared/build-member-and-pool-changes.ts';
import { findNameReferences } from './shared/find-name-references.ts';
import { requireNamespace } from './shared/require-existing.ts';

export interface TransferFlags extends WaitFlags {
  readonly target?: string | undefined;
  readonly storage?: string | undefined;
  readonly targetProject?: string | undefined;
  readonly refresh?: boolean;
  readonly instanceOnly?: boolean;
  readonly volumeOnly?: boolean;
  readonly live?: boolean;
}

/** Whether a word has a `LINK:` prefix, like a remote in `lxc`. */
export function hasLinkPrefix(...words: readonly (string | undefined)[]): boolean {
  return words.some((word) => word?.includes(':') === true);
}

function parseWords(source: string, target: string) {
  const [from, to] = [source, target].map((word) => (word.includes(':') ? word.split(':')[0] : undefined));
  if ((from === undefined) === (to === undefined) || (from ?? to) === '')
    throw new UsageError(
      'either the source or the target must be in this cluster, and the other written as LINK:NAME',
    );
  const [original = '', copy = ''] = [source, target].map((word) => word.slice(word.indexOf(':') + 1));
  return { from, to, original, copy };
}

export async function transferInstance(
  connection: ClusterConnection,
  mode: 'Copy' | 'Move',
  [source, target]: readonly [string, string],
  flags: TransferFlags,
): Promise<void> {
  const { from, to, original, copy } = parseWords(source, target);
  if (original.includes('/'))
    throw new UsageError(
      'a snapshot cannot be copied to another cluster directly; copy it to an instance first',
    );
  const spec = { of: { kind: 'Instance', name: original }, from, to, mode, name: copy || undefined } as const;
  return runTransfer(
    connection,
    { ...spec, pool: flags.storage, member: flags.target, live: flags.live },
    flags,
  );
}

/** Copies or moves a volume. The source and the target are each written as `[LINK:]POOL/VOLUME`. */
export function transferVolume(
  connection: ClusterConnection,
  mode: 'Copy' | 'Move',
  [source, target]: readonly [string, string],
  flags: TransferFlags & { readonly destinationTarget?: string },
): Promise<void> {
  const { from, to, original, copy } = parseWords(source, target);
  const [, name = '', ...snapshot] = original.split('/');
  const [pool = '', newName] = copy.split('/');
  if (name === '' || pool === '' || snapshot.length > 0)
    throw new UsageError('between clusters, write POOL/VOLUME for both, with LINK: before one of them');
  const spec = { of: { kind: 'StorageVolume', name }, from, to, mode, name: newName, pool } as const;
  return runTransfer(connection, { ...spec, member: flags.destinationTarget }, flags);
}

/** Copies or moves an instance to a namespace of this cluster. */
export async function transferToNamespace(
  connection: ClusterConnection,
  mode: 'Copy' | 'Move',
  [source, name]: readonly [string, string],
  flags: TransferFlags & { readonly targetProject: string },
): Promise<void> {
  const { targetProject: targetNamespace, storage: pool, target: member } = flags;
  if (hasLinkPrefix(source, name))
    throw new UsageError('--target-project cannot be used with a linked cluster');
  if (source.includes('/'))
    throw new UsageError(
      'a snapshot cannot be copied to another namespace directly; copy it to an instance first',
    );
  if (flags.refresh === true || flags.live === true)
    throw new UsageError('--refresh and --live are supported only between clusters');
  const instance = await getInstance(connection, source);
  await requireNamespace(connection, targetNamespace);
  await buildMemberAndPoolChanges(connection, instance, flags);
  if (mode === 'Move') {
    for (const [device, { nic }] of Object.entries(instance.spec.devices ?? {})) {
      const reserved = [nic?.hwaddr, nic?.ipv4Address, nic?.ipv6Address].filter((one) => one !== undefined);
      if (reserved.length > 0)
        console.error(`NIC ${device} loses ${reserved.join(', ')}; set that again after the move`);
    }
    for (const line of await findNameReferences(connection, source, name, targetNamespace))
      console.error(line);
  }
  const of = { kind: 'Instance', name: source } as const;
  await runTransfer(connection, { of, targetNamespace, mode, name, pool, member }, flags);
}

/** Starts a Transfer with a single write. The cluster completes it even if this program exits. */
export async function runTransfer(
  connection: ClusterConnection,
  given: TransferSpec,
  flags: TransferFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  if (given.member?.startsWith('@') === true)
    throw new UsageError(
      'a cluster group cannot be the target in another cluster or namespace; name a member, or none',
    );
  if (given.targetNamespace === undefined) await requireLink(connection, given.to ?? given.from ?? '');
  const spec: TransferSpec = {
    ...given,
    ...(flags.refresh === true ? { mode: 'Refresh' } : {}),
    withoutSnapshots: flags.instanceOnly ?? flags.volumeOnly,
  };
  const { apiVersion, kind } = transfers;
  const metadata = { namespace, name: `${spec.of.name}-${randomBytes(3).toString('hex')}` };
  const created = await clusterApi.create(transfers, { apiVersion, kind, metadata, spec }, signal);
  console.error(`"kubectl delete transfer -n ${namespace} ${metadata.name}" cancels it`);
  if (flags.wait === false) return;
  await seeThrough(connection, created);
}

async function seeThrough(connection: ClusterConnection, created: Transfer): Promise<void> {
  const { clusterApi, signal } = connection;
  const { metadata, spec } = created;
  using _ = noteWorkContinuesOnInterrupt(
    'the transfer',
    `kubectl delete transfer -n ${metadata.namespace ?? ''} ${metadata.name}`,
  );
  const { status } = await waitWithProgress(connection, transfers, created, (seen) =>
    ['Completed', 'Failed'].includes(seen.status?.phase ?? ''),
  );
  await clusterApi.delete(transfers, metadata, {}, signal);
  if (status?.phase === 'Failed') throw new Error(findCondition(status, 'Ready')?.message);
  const local = spec.targetNamespace === undefined ? 'here' : `in namespace ${spec.targetNamespace}`;
  const where = spec.to === undefined ? local : `in cluster ${spec.to}`;
  console.error(`${spec.name ?? spec.of.name} is ${where}`);
}
