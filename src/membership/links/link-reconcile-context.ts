import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { secrets } from '../../api/builtin.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import {
  buildLinkRecordSecret,
  linkRecordSecretName,
  readLinkRecord,
  type LinkRecord,
} from '../../api/link/link-secrets.ts';
import { acceptsInboundRequests, linkTypeOf } from '../../api/link/link.ts';
import type { Clock } from '../../base/clock.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createSelfSignedCertificate } from '../pki/certificates.ts';
import { createPrivateKeyPem } from '../pki/keys.ts';

export interface LinkReconcileDeps {
  /** Authenticates as a controller. */
  readonly clusterApi: ClusterApi;
  /** The addresses at which other clusters reach this one. */
  readonly ownAddresses: readonly string[];
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** One reconcile of one link. */
export interface LinkReconcileContext extends LinkReconcileDeps {
  readonly link: ClusterLink;
  /** Returns the record as last read or saved. */
  readonly record: () => LinkRecord;
  /** Writes the changes. A `Conflict` means that the token was used concurrently; reconcile again. */
  readonly save: (change: Partial<LinkRecord>) => Promise<void>;
}

/**
 * Starts a reconcile, and first stores the link's key, so that an interrupted one can be repeated. Returns undefined if a key
 * that the other cluster has pinned is lost: replacing it would issue a new link token that no user requested.
 */
export async function beginLinkReconcile(
  link: ClusterLink,
  deps: LinkReconcileDeps,
): Promise<LinkReconcileContext | undefined> {
  const { clusterApi, clock, signal } = deps;
  const place = linkRecordSecretName(link.metadata.name);
  let stored = await clusterApi.get(secrets, place, signal);
  const found = readLinkRecord(link, stored);
  if (found === undefined && isKeyKnown(link)) return undefined;
  let record = found ?? (await createRecord(link, clock));
  if (stored === undefined || found === undefined) {
    // The Secret is left over from an earlier link with this name, and has not been garbage-collected yet.
    if (stored !== undefined) await clusterApi.delete(secrets, place, {}, signal);
    stored = await clusterApi.create(secrets, buildLinkRecordSecret(link, record), signal);
  }
  let secret = stored;
  return {
    ...deps,
    link,
    record: () => record,
    async save(change) {
      const next = { ...record, ...change };
      if (isDeepStrictEqual(next, record)) return;
      secret = await clusterApi.update(
        secrets,
        { ...secret, data: buildLinkRecordSecret(link, next).data },
        signal,
      );
      record = next;
    },
  };
}

/** Whether the other cluster has pinned the link's key, as a fingerprint in the status shows. Public links have no key. */
function isKeyKnown(link: ClusterLink): boolean {
  return link.status?.fingerprint !== undefined && linkTypeOf(link) !== 'public';
}

async function createRecord(link: ClusterLink, clock: Clock): Promise<LinkRecord> {
  const { uid = '' } = link.metadata;
  if (linkTypeOf(link) === 'public') return { uid };
  const keyPem = createPrivateKeyPem();
  const own = { keyPem, certPem: await createSelfSignedCertificate(keyPem, 'muster-link', clock.now()) };
  const { tokenSecret, preSharedKeySecret } = link.spec;
  const isIssuing = acceptsInboundRequests(link) && (tokenSecret ?? preSharedKeySecret) === undefined;
  return { uid, own, ...(isIssuing ? { secret: randomBytes(32).toString('hex') } : {}) };
}
