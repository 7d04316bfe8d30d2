import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { configMaps } from '../../../src/api/builtin.ts';
import { members } from '../../../src/api/generated/resources.ts';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger as logger } from '../../../src/base/logger.ts';
import { reconcileCertificates } from '../../../src/membership/certificates/reconcile-certificates.ts';
import { ensureControllerCertificate } from '../../../src/membership/files/ensure-controller-certificate.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { createKubeconfigEditor } from '../../../src/membership/files/kubeconfig-file.ts';
import { readIdentity } from '../../../src/membership/files/member-identity.ts';
import { createAuthority } from '../../../src/membership/pki/certificates.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { waitUntil } from '../../support/wait-until.ts';

const yearMs = 365 * 24 * 3_600_000;

describe('membership: the renewal of the CA certificate', () => {
  it('is retried within seconds when an election has interrupted it', async () => {
    await using cluster = await DaemonCluster.create();
    assert.equal((await cluster.init('n1')).code, 0);
    const dataDir = describeDataDir(cluster.dataDir('n1'));
    const config = await cluster.config('n1');
    await ensureControllerCertificate(dataDir, 'n1', clock);
    const keyPem = await readFile(dataDir.clusterKey, 'utf8');
    await writeFile(
      dataDir.clusterCert,
      await createAuthority(config.clusterId, keyPem, Date.now() - 9.5 * yearMs),
    );
    const { apiVersion, kind } = members;
    const clusterApi = new MemoryClusterApi([{ apiVersion, kind, metadata: { name: 'n1' } }]);
    const get = clusterApi.get.bind(clusterApi);
    let readCount = 0;
    clusterApi.get = (resource, name) =>
      resource.kind === configMaps.kind && (readCount += 1) === 1
        ? Promise.reject(new Error('the store is unavailable'))
        : get(resource, name);
    const context = {
      dataDir,
      config,
      clock,
      logger,
      random: Math.random,
      identity: await readIdentity(dataDir),
    };
    const apiServer = { replaceCertificate: () => undefined, showCustom: () => undefined };
    const kubeconfig = createKubeconfigEditor(dataDir.adminKubeconfig);
    const stop = new AbortController();
    const loop = reconcileCertificates({ context, apiServer, clusterApi, kubeconfig }, stop.signal);
    try {
      await waitUntil(async () => {
        const { validToDate } = new X509Certificate(await readFile(dataDir.clusterCert));
        assert(validToDate.getTime() > Date.now() + 9 * yearMs, `it ends at ${validToDate.toISOString()}`);
      });
      assert.equal(readCount, 2);
    } finally {
      stop.abort();
      await loop;
    }
  });
});
