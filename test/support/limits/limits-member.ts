import assert from 'node:assert/strict';
import path from 'node:path';
import { clusters } from '../../../src/api/generated/resources.ts';
import { clusterName } from '../../../src/api/names.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createTestClient, type TestClient, type TestResponse } from '../apiserver/api-client.ts';
import { createTenant } from '../apiserver/tenant.ts';
import { neverAborted } from '../build-objects.ts';
import { eventually } from '../eventually.ts';
import { startLxdMember, type LxdMember } from '../lxd-api.ts';
import { measureStall } from './measure-stall.ts';

export interface LargeRequest {
  readonly method: Parameters<TestClient['send']>[0];
  readonly path: string;
  /** Anything but a Buffer or a text is sent as JSON. */
  readonly body?: unknown;
  readonly type?: string;
  /** Sent by the administrator of the namespace `team`, and not of the cluster. */
  readonly isTenant?: true;
}

export interface LimitsMember extends AsyncDisposable {
  readonly lxd: LxdMember;
  readonly admin: TestClient;
  /** Sends to either API. Fails if the request blocks the member, or causes an internal error. */
  send(name: string, request: LargeRequest): Promise<TestResponse>;
}

/** Twice the promised second. The slowest cases take a third of this on a busy machine, and quadratic work far more. */
const maxStallMs = 2_000;
/** A garbage collection or the compilation of a schema may fall into one attempt. */
const attempts = 3;

/** A member inside this process, so that its CPU time can be measured. */
export async function startLimitsMember(): Promise<LimitsMember> {
  const lxd = await startLxdMember();
  const access = readKubeconfig(path.join(lxd.cluster.dataDir('n1'), 'admin.kubeconfig'));
  const admin = createTestClient(access.server, access);
  const tenant = await createTenant({ url: access.server, adminTls: access, namespace: 'team' });
  await eventually("LXD's API on the HTTPS port", 30_000, async () => {
    await lxd.api.mergePatch(
      clusters,
      { name: clusterName },
      { spec: { lxdAPI: { https: true } } },
      {},
      neverAborted,
    );
    assert.equal((await admin.send('GET', '/1.0')).code, 200);
  });
  async function send(name: string, request: LargeRequest): Promise<TestResponse> {
    const { method, body, type = 'application/json', isTenant } = request;
    const isText = body === undefined || typeof body === 'string' || Buffer.isBuffer(body);
    const text = isText ? body : JSON.stringify(body);
    const client = isTenant ? tenant.api : admin;
    const stalls = [];
    while (stalls.length < attempts) {
      const { result, stallMs } = await measureStall(() =>
        client.send(method, request.path, text, { 'content-type': type }),
      );
      assert.notEqual(result.code, 500, `${name}: ${result.text.slice(0, 300)}`);
      if (stallMs < maxStallMs) return result;
      stalls.push(Math.round(stallMs));
    }
    assert.fail(`${name} blocked the member for ${stalls.join(', ')} ms of CPU time`);
  }
  async function close(): Promise<void> {
    await Promise.all([admin.close(), tenant.close()]);
    await lxd[Symbol.asyncDispose]();
  }
  return { lxd, admin, send, [Symbol.asyncDispose]: close };
}
