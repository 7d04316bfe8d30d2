import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { RequestOptions } from 'node:http';
import { machine } from 'node:os';
import path from 'node:path';
import { urlToHttpOptions } from 'node:url';
import { WebSocket } from 'ws';

import type { LabMember } from '../../scripts/lab/spec.ts';
import { LowLatencyHttpsAgent, type ApiEndpoint } from '../../src/runtime/api-connection.ts';
import type { OldKind } from '../../test/support/old-hosts/old-programs.ts';
import { sendRequest } from './send-request.ts';
import { poll, pools, type Disks, type DiskSystem, type Launch } from './system.ts';

/** As far as it is read here. */
interface Answer {
  readonly operation: string;
  readonly metadata: {
    readonly err?: string;
    readonly location?: string;
    readonly status?: string;
    readonly environment?: { readonly server_version: string; readonly driver: string };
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

export function createClient(options: RequestOptions) {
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

/** Set up like the agent that asks Muster, with the same client certificate. */
export async function createLxdAgent(
  { dataDirectory }: LabMember,
  { certPem: cert, keyPem: key }: ApiEndpoint,
): Promise<LowLatencyHttpsAgent> {
  const ca = await readFile(path.join(dataDirectory, 'cluster.crt'), 'utf8');
  // LXD's certificate names the machine, and not the test host.
  return new LowLatencyHttpsAgent({ keepAlive: true, ca, cert, key, checkServerIdentity: () => undefined });
}

/** Gives a cluster of LXD or Incus pools like Muster's, and has it trust the same client certificate. */
export async function openLxdSystem(
  { kind, members }: { readonly kind: OldKind; readonly members: readonly LabMember[] },
  client: ApiEndpoint,
): Promise<DiskSystem> {
  const [first] = members;
  assert(first !== undefined);
  await furnish(first, members, client.certPem ?? '');
  return askLxdApi({ kind, members }, client);
}

/** Any server of LXD's API that has the pools and trusts the client. */
export async function askLxdApi(
  { kind, members }: { readonly kind: OldKind; readonly members: readonly LabMember[] },
  client: ApiEndpoint,
): Promise<DiskSystem> {
  const first = members[0] ?? assert.fail('the cluster has no member');
  const agent = await createLxdAgent(first, client);
  const { call, finish, send } = createClient({
    ...urlToHttpOptions(new URL(`https://${first.address}`)),
    agent,
  });
  const disks = askForDisks(call);
  const setState = async (name: string, action: string): Promise<void> => {
    await call('PUT', `/1.0/instances/${name}/state`, { action, timeout: 60 });
  };
  const version = (await call('GET', '/1.0')).environment?.server_version ?? '';
  return {
    name: `${kind === 'lxd' ? 'LXD' : 'Incus'} ${version}`,
    members,
    ...disks,
    // As the client of each does it.
    async launch(name, { image, pool, member = '' }) {
      await disks.create(name, { image, pool, member }, kind === 'incus' ? { start: true } : {});
      if (kind === 'lxd') await setState(name, 'start');
    },
    async waitForAddress(name) {
      const hasAddress = async (): Promise<boolean> => {
        const { network } = await call('GET', `/1.0/instances/${name}/state`);
        return network?.eth0?.addresses.some(({ family }) => family === 'inet') === true;
      };
      await poll(`an address of ${name}`, hasAddress, addressPollMs);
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
    async exec(name, command = ['true']) {
      const begun = await send('POST', `/1.0/instances/${name}/exec`, {
        command,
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

export function askForDisks(call: LxdCall) {
  const make = async (name: string, { member, pool }: Required<Launch>, fields: object): Promise<void> => {
    const devices = { root: { type: 'disk', path: '/', pool } };
    await call('POST', `/1.0/instances?target=${member}`, {
      ...fields,
      name,
      devices,
      architecture: machine(),
    });
  };
  return {
    async addImage(name, file) {
      const { metadata } = await call('POST', '/1.0/images', await readFile(file));
      await call('POST', '/1.0/images/aliases', { name, target: metadata?.fingerprint });
    },
    async delete(name) {
      await call('DELETE', `/1.0/instances/${name}`);
    },
    create: (name: string, launch: Required<Launch>, more: object = {}) =>
      make(name, launch, { ...more, source: { type: 'image', alias: launch.image } }),
    copy: (from, name, launch) =>
      make(name, launch, { profiles: ['default'], source: { type: 'copy', source: `${from}/kept` } }),
    async snapshot(name) {
      await call('POST', `/1.0/instances/${name}/snapshots`, { name: 'kept' });
    },
    async restore(name) {
      await call('PUT', `/1.0/instances/${name}`, { restore: 'kept' });
    },
  } satisfies Disks & Pick<DiskSystem, 'addImage'>;
}

export function callAt({ dataDirectory }: Pick<LabMember, 'dataDirectory'>) {
  return createClient({ socketPath: path.join(dataDirectory, 'unix.socket') }).call;
}

async function furnish(first: LabMember, members: readonly LabMember[], clientPem: string): Promise<void> {
  const call = callAt(first);
  for (const driver of pools) {
    const pool = { name: driver, driver };
    for (const { name } of members) await call('POST', `/1.0/storage-pools?target=${name}`, pool);
    await call('POST', '/1.0/storage-pools', pool);
  }
  const certificate = new X509Certificate(clientPem).raw.toString('base64');
  await call('POST', '/1.0/certificates', { type: 'client', name: 'bench', certificate });
}
