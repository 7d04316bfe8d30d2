import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { RequestOptions } from 'node:http';
import { machine } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { urlToHttpOptions } from 'node:url';
import { WebSocket } from 'ws';

import type { LabMember } from '../../scripts/lab/spec.ts';
import { PromptAgent, type ApiEndpoint } from '../../src/runtime/api-connection.ts';
import { lxdPrograms } from '../../test/support/old-hosts/old-programs.ts';
import { sendRequest } from './send-request.ts';
import { patienceMs, pools, type Disks, type DiskSystem, type Launch } from './system.ts';

/** As far as it is read here. */
interface Answer {
  readonly operation: string;
  readonly metadata: {
    readonly err?: string;
    readonly location?: string;
    readonly status?: string;
    readonly environment?: { readonly server_version: string };
    readonly network?: { readonly eth0?: { readonly addresses: readonly { readonly family: string }[] } };
    readonly metadata?: {
      readonly fingerprint?: string;
      readonly return?: number;
      readonly fds?: Record<string, string>;
    };
  };
}

// LXD announces no address.
const addressPollMs = 10;

function createClient(options: RequestOptions) {
  const send = async (method: string, asked: string, body?: object): Promise<Answer> =>
    JSON.parse(await sendRequest({ ...options, method, path: asked }, body)) as Answer; // LXD's own form
  const finish = async (answer: Answer): Promise<Answer['metadata']> => {
    if (answer.operation === '') return answer.metadata;
    const { metadata } = await send('GET', `${operationOf(answer)}/wait`);
    assert.equal(metadata.err, '');
    return metadata;
  };
  return {
    send,
    finish,
    call: async (...request: Parameters<typeof send>) => finish(await send(...request)),
  };
}

function operationOf({ operation }: Answer): string {
  return operation.replace(/\?.*/, '');
}

/** Gives the cluster pools and a network like Muster's, and has it trust the same client certificate. */
export async function formLxdCluster(
  members: readonly LabMember[],
  { certPem: cert = '', keyPem: key }: ApiEndpoint,
): Promise<DiskSystem> {
  const [first] = members;
  assert(first !== undefined);
  const ca = await readFile(path.join(first.dataDirectory, 'cluster.crt'), 'utf8');
  await furnish(first, members, cert);
  // Set up like the agent that asks Muster. LXD's certificate names the machine, and not the test host.
  const agent = new PromptAgent({
    keepAlive: true,
    ca,
    cert,
    key,
    checkServerIdentity: () => undefined,
  });
  const { call, finish, send } = createClient({
    ...urlToHttpOptions(new URL(`https://${first.address}`)),
    agent,
  });
  const disks = askForDisks(call);
  const setState = async (name: string, action: string): Promise<void> => {
    await call('PUT', `/1.0/instances/${name}/state`, { action, timeout: 60 });
  };
  return {
    name: `LXD ${(await call('GET', '/1.0')).environment?.server_version ?? ''}`,
    members,
    ...disks,
    client: [path.join(lxdPrograms, 'lxc'), '--help'],
    async launch(name, { image, pool, member = '' }) {
      await disks.create(name, { image, pool, member });
      await setState(name, 'start');
    },
    async waitForAddress(name) {
      const signal = AbortSignal.timeout(patienceMs);
      for (;;) {
        const { network } = await call('GET', `/1.0/instances/${name}/state`);
        if (network?.eth0?.addresses.some(({ family }) => family === 'inet') === true) return;
        await delay(addressPollMs, undefined, { signal });
      }
    },
    start: (name) => setState(name, 'start'),
    stop: (name) => setState(name, 'stop'),
    async setEvacuated(member, isEvacuated) {
      await call('POST', `/1.0/cluster/members/${member}/state`, {
        action: isEvacuated ? 'evacuate' : 'restore',
      });
    },
    async findRunning(name) {
      const { location, status } = await call('GET', `/1.0/instances/${name}`);
      return status === 'Running' ? location : undefined;
    },
    async exec(name) {
      const begun = await send('POST', `/1.0/instances/${name}/exec`, {
        command: ['true'],
        'wait-for-websocket': true,
      });
      const url = `wss://${first.address}${operationOf(begun)}/websocket`;
      const sockets = ['0', '1', '2'].map(
        (stream) => new WebSocket(`${url}?secret=${begun.metadata.metadata?.fds?.[stream] ?? ''}`, { agent }),
      );
      await Promise.all(sockets.map((socket) => once(socket, 'open')));
      sockets[0]?.close();
      assert.equal((await finish(begun)).metadata?.return, 0);
      for (const socket of sockets) socket.terminate();
    },
    async push(name, content) {
      await call('POST', `/1.0/instances/${name}/files?path=/root/pushed`, content);
    },
  };
}

export type LxdCall = ReturnType<typeof callAt>;

export function askForDisks(call: LxdCall): Disks & Pick<DiskSystem, 'addImage'> {
  const make = async (name: string, { member, pool }: Required<Launch>, source: object): Promise<void> => {
    const devices = { root: { type: 'disk', path: '/', pool } };
    await call('POST', `/1.0/instances?target=${member}`, { name, source, devices, architecture: machine() });
  };
  return {
    async addImage(name, file) {
      const { metadata } = await call('POST', '/1.0/images', await readFile(file));
      await call('POST', '/1.0/images/aliases', { name, target: metadata?.fingerprint });
    },
    async delete(name) {
      await call('DELETE', `/1.0/instances/${name}`);
    },
    create: (name, launch) => make(name, launch, { type: 'image', alias: launch.image }),
    copy: (from, name, launch) => make(name, launch, { type: 'copy', source: `${from}/kept` }),
    async snapshot(name) {
      await call('POST', `/1.0/instances/${name}/snapshots`, { name: 'kept' });
    },
    async restore(name) {
      await call('PUT', `/1.0/instances/${name}`, { restore: 'kept' });
    },
  };
}

export function callAt({ dataDirectory }: Pick<LabMember, 'dataDirectory'>) {
  return createClient({ socketPath: path.join(dataDirectory, 'unix.socket') }).call;
}

async function furnish(first: LabMember, members: readonly LabMember[], clientPem: string): Promise<void> {
  const call = callAt(first);
  const makeEverywhere = async (kind: string, object: object, config = {}): Promise<void> => {
    for (const { name } of members) await call('POST', `/1.0/${kind}?target=${name}`, object);
    await call('POST', `/1.0/${kind}`, { ...object, config });
  };
  for (const driver of pools) await makeEverywhere('storage-pools', { name: driver, driver });
  const addresses = { 'ipv4.address': '10.200.0.1/24', 'ipv4.nat': 'true', 'ipv6.address': 'none' };
  await makeEverywhere('networks', { name: 'lxdbr0', type: 'bridge' }, addresses);
  await call('PUT', '/1.0/profiles/default', {
    devices: { eth0: { type: 'nic', name: 'eth0', network: 'lxdbr0' } },
  });
  const certificate = new X509Certificate(clientPem).raw.toString('base64');
  await call('POST', '/1.0/certificates', { type: 'client', name: 'bench', certificate });
}
