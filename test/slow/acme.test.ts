import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmod, readFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { describeNetwork } from '../../scripts/lab/spec.ts';
import { findCondition } from '../../src/api/conditions.ts';
import { members } from '../../src/api/generated/resources.ts';
import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { changeAcme, waitForAcme } from '../support/clusters/acme-cluster.ts';
import { eventually } from '../support/eventually.ts';
import {
  createServerCertificate,
  fetchFingerprint,
  startPebble,
  type Pebble,
} from '../support/servers/pebble.ts';

const domain = 'api.muster.test';

describe('a certificate from an ACME CA', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each goes on where the one before it ended
  let pebble: Pebble;
  const running = new AsyncDisposableStack();
  after(() => running.disposeAsync());
  const cluster = useTestCluster({
    name: 'acmeone',
    members: 1,
    async prepare({ lab, directory }) {
      pebble = running.use(
        await startPebble({ host: lab.member(1), directory, validitySeconds: 90 * 86_400 }),
      );
    },
  });
  const n1 = () => cluster().lab.member(1);
  const fingerprintByOwnAuthority = (name: string) =>
    fetchFingerprint(n1(), name, readKubeconfig(path.join(cluster().directory, 'kubeconfig')).caPem);
  const waitUntilShown = (name: string) =>
    eventually(`certificate for ${name}`, 20_000, () => pebble.fingerprintAt(n1(), name));

  it("is issued by HTTP-01 using LXD's config keys, once the terms of service are accepted", async () => {
    await pebble.resolve(domain, n1());
    await changeAcme(cluster(), { ...pebble.settings, agreeToTerms: false, domains: [domain] });
    await waitForAcme(cluster(), /^TermsNotAgreed/);
    await runMuster(cluster(), ['cluster', 'set', 'acme.agree_tos=true', 'acme.email=ops@muster.test']);
    await waitForAcme(cluster(), /^Issued/);
    await waitUntilShown(domain);
    await fingerprintByOwnAuthority('n1');
  });

  it("is not served for a name that kubeconfigs use as a member's address", async () => {
    const patch = (clientAddresses: unknown) =>
      cluster().kubectl([
        'patch',
        'member',
        'n1',
        '--type=merge',
        '-p',
        JSON.stringify({ spec: { clientAddresses } }),
      ]);
    await patch([`${domain}:9443`]);
    await eventually('own certificate', 20_000, async () => {
      assert.equal(
        findCondition((await cluster().get(members, 'n1')).status, 'ACMECertificateShown')?.reason,
        'NameInUse',
      );
      await fingerprintByOwnAuthority(domain);
    });
    await patch(null);
    await waitUntilShown(domain);
  });

  it('reports why the CA refuses, and keeps serving the current certificate', async () => {
    await changeAcme(cluster(), { httpPort: 8080, domains: [domain, 'other.muster.test'] });
    const { status } = await waitForAcme(cluster(), /^OrderFailed: .*connection refused.*next attempt at/);
    assert(Date.parse(status?.acme?.nextAttemptAt ?? '') > Date.now() + 60_000);
    await pebble.fingerprintAt(n1(), domain);
  });

  it('runs only a hook that no user but root can have written', async () => {
    await assert.rejects(changeAcme(cluster(), { httpPort: null, dnsHook: '../../bin/sh' }), /dnsHook/);
    await changeAcme(cluster(), {
      httpPort: null,
      domains: ['*.muster.test'],
      dnsHook: 'reboot',
      dnsWaitSeconds: 0,
    });
    await waitForAcme(cluster(), /^OrderFailed: there is no .*acme-hooks\/reboot/);
    await pebble.installHook(n1(), 'open');
    await chmod(path.join(n1().dataDirectory, 'acme-hooks', 'open'), 0o777);
    await changeAcme(cluster(), { dnsHook: 'open' });
    await waitForAcme(cluster(), /^OrderFailed: .*is writable by users other than root/);
  });

  it('is fetched for a wildcard by DNS-01, whose record is removed again', async () => {
    const calls = await pebble.installHook(n1(), 'txt');
    await changeAcme(cluster(), { dnsHook: 'txt' });
    await waitForAcme(cluster(), /^Issued/);
    await waitUntilShown('any.muster.test');
    assert.equal(
      await readFile(calls, 'utf8'),
      'present _acme-challenge.muster.test.\ncleanup _acme-challenge.muster.test.\n',
    );
  });

  it("honors the CA's Retry-After, also after a restart and a change of settings", async () => {
    const machine = `${describeNetwork(cluster().lab.spec)}.1`;
    const { caPem: caBundle, ...tls } = await createServerCertificate(machine);
    let asked = 0;
    await using server = createServer(tls, (_request, response) => {
      asked += 1;
      response
        .writeHead(429, { 'retry-after': '7200', connection: 'close' })
        .end('{"detail": "too many certificates"}');
    });
    await once(server.listen(0, machine), 'listening');
    await changeAcme(cluster(), {
      caBundle,
      directoryURL: `https://${machine}:${(server.address() as AddressInfo).port}/dir`,
    });
    const { status } = await waitForAcme(cluster(), /^RateLimited: .*too many certificates/);
    assert(Date.parse(status?.acme?.nextAttemptAt ?? '') > Date.now() + 7_000_000);
    await changeAcme(cluster(), { email: 'other@muster.test' });
    await cluster().kill(n1());
    await cluster().lab.start(n1());
    await waitUntilShown('any.muster.test');
    await eventually('leader', 30_000, () => changeAcme(cluster(), null));
    await waitForAcme(cluster(), /^undefined/);
    assert.equal(asked, 1);
  });

  it('is no longer served once the settings are removed', async () => {
    await eventually('own certificate', 10_000, () =>
      assert.rejects(pebble.fingerprintAt(n1(), 'any.muster.test')),
    );
  });
});
