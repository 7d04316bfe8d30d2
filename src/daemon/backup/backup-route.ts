import { pipeline } from 'node:stream/promises';
import { Readable } from 'node:stream';
import type { ServerResponse } from 'node:http';
import { apiError } from '../../api/api-error.ts';
import { backupHeader, backupPath } from '../../api/cluster/backup.ts';
import { commonHeaders } from '../../apiserver/http/response.ts';
import { sendHead, type Exchange } from '../../apiserver/http/exchange.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { createBackup, type Backup } from '../../consensus/backup/write-backup.ts';
import type { Store } from '../../consensus/store/store.ts';
import type { KeyedCertificate } from '../../membership/pki/certificates.ts';
import { readClusterLevel } from '../../membership/validity/check-release.ts';
import { epochOf } from '../../membership/validity/membership-route.ts';
import { readFeatureLevels } from '../feature-levels.ts';

export interface BackupRouteDeps {
  readonly store: Pick<Store, 'get' | 'range' | 'readBarrier'>;
  readonly authority: KeyedCertificate;
  readonly clusterId: string;
  readonly memberName: string;
  readonly version: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

export const authorityFiles = { certificate: 'cluster.crt', key: 'cluster.key' };

/**
 * Streams a snapshot of the whole store. RBAC authorizes the request by its path. Access amounts to full control of the
 * cluster: the backup holds every Secret, and the CA key that signs the certificates of members and users.
 */
export function createBackupRoute(deps: BackupRouteDeps): ExtraRoute {
  return {
    prefix: backupPath,
    async handle(exchange) {
      if (exchange.method !== 'GET') throw apiError('MethodNotAllowed', 'a backup requires GET');
      await sendBackup(deps, exchange);
      return undefined;
    },
  };
}

/** Packs the current contents of the store, and the CA. */
export async function packStore(deps: Omit<BackupRouteDeps, 'logger'>, signal: AbortSignal): Promise<Backup> {
  const { store, authority, clusterId, memberName, version, clock } = deps;
  // The backup must include every acknowledged write, even on a member that lags behind.
  await store.readBarrier(signal);
  const { revision, entries } = store.range('');
  const nowMs = clock.now();
  return createBackup({
    manifest: {
      format: 'muster-backup/1',
      clusterId,
      epoch: epochOf(store),
      revision,
      featureLevel: readClusterLevel(store) ?? readFeatureLevels().newest,
      version,
      createdAt: new Date(nowMs).toISOString(),
      member: memberName,
    },
    entries,
    files: new Map([
      [authorityFiles.certificate, authority.certPem],
      [authorityFiles.key, authority.keyPem],
    ]),
    nowMs,
  });
}

async function sendBackup(deps: BackupRouteDeps, exchange: Exchange): Promise<void> {
  const { manifest, sizeBytes, chunks } = await packStore(deps, exchange.signal);
  const { files: _files, ...summary } = manifest;
  sendHead(exchange.response, 200, {
    ...commonHeaders(exchange),
    'content-type': 'application/x-tar',
    'content-length': String(sizeBytes),
    [backupHeader]: JSON.stringify(summary),
  });
  deps.logger.info({ ...summary, sizeBytes, user: exchange.log.user }, 'writing a backup');
  // HTTP/2 responses are streams too, but the type that they share with HTTP/1.1 does not declare that.
  await pipeline(Readable.from(chunks), exchange.response as ServerResponse);
}
