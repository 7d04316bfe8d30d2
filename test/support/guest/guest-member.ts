import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import https from 'node:https';
import { json } from 'node:stream/consumers';
import { quoteForShell } from '../../../src/base/quote-for-shell.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import type { GuestHost } from './guest-host.ts';

const dataDir = '/tmp/member';

/** Starts a real member in the guest before the first case, with the image `busybox`. `muster` takes a shell line. */
export function useGuestMember({ image, run }: GuestHost) {
  const muster = (line: string): string =>
    run(`KUBECONFIG=${dataDir}/admin.kubeconfig /mnt/build/bin/muster ${line}`);
  before(() => {
    run(`modprobe -a loop dm-mod veth bridge
      /mnt/build/bin/musterd init --data-dir ${dataDir} --name n1 --address 127.0.0.1:8443 --manifests /mnt/manifests/default >/tmp/log 2>&1 &
      timeout 300 sh -c 'until [ -d ${dataDir}/pools/local ]; do sleep 2; done' || { cat /tmp/log >&2; exit 1; }`);
    muster(`image import ${image.path} --alias busybox`);
  });
  const runWords = (words: readonly string[]): string =>
    muster(`${words.map(quoteForShell).join(' ')} </dev/null`);
  /** Much cheaper than a start of the CLI. `path` is below Muster's API group. */
  async function request<T>(method: string, path: string, body?: object): Promise<T> {
    const { server, caPem: ca, certPem: cert, keyPem: key } = readKubeconfig(`${dataDir}/admin.kubeconfig`);
    const headers = { 'content-type': `application/${method === 'PATCH' ? 'merge-patch+' : ''}json` };
    const sent = https.request(`${server}/apis/muster.dev/v1alpha1/${path}`, {
      method,
      headers,
      ca,
      cert,
      key,
      agent: false,
    });
    const [response] = (await once(sent.end(body && JSON.stringify(body)), 'response')) as [IncomingMessage];
    const answer = await json(response);
    assert(response.statusCode < 300, JSON.stringify(answer));
    return answer as T;
  }
  return { dataDir, muster, request, runWords };
}
