import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFile, mkdtemp, writeFile } from 'node:fs/promises';
import { machine } from 'node:os';
import path from 'node:path';
import { urlToHttpOptions } from 'node:url';
import { WebSocket } from 'ws';

import { runCommand } from '../../scripts/lab/run-command.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { clusters } from '../../src/api/generated/resources.ts';
import { clusterName } from '../../src/api/names.ts';
import type { ApiEndpoint } from '../../src/runtime/api-connection.ts';
import { createClusterApi } from '../../src/runtime/create-cluster-api.ts';
import { findLxdDaemon, waitForLxdVoters, type LxdDaemons } from '../systems/lxd-daemons.ts';
import {
  askForDisks,
  askLxdApi,
  createClient,
  createLxdAgent,
  openLxdSystem,
} from '../systems/lxd-system.ts';
import { timeoutMs, type DiskSystem } from '../systems/system.ts';
import type { MusterPeer } from './muster-peer.ts';
import type { Peer } from './peer.ts';

/** As far as they are read here. */
interface LxdInstance {
  readonly name: string;
  readonly status: string;
  readonly config: Readonly<Record<string, string>>;
}
interface LxdEvent {
  readonly metadata: { readonly action: string; readonly source: string };
}

/** LXD or Incus. */
export async function openLxdPeer(daemons: LxdDaemons, client: ApiEndpoint): Promise<Peer> {
  const first = daemons.members[0] ?? assert.fail('the cluster has no member');
  return {
    ...(await askAsPeer(await openLxdSystem(daemons, client), client)),
    async waitForLeader() {
      const leader = await waitForLxdVoters(first);
      return daemons.members.find(({ name }) => name === leader) ?? assert.fail(`${leader} is no member`);
    },
    findDaemon: findLxdDaemon,
    revive: (member) => daemons.revive(member),
  };
}

/** A cluster of Muster, asked by the same code as LXD. */
export async function openLxdApiPeer(muster: MusterPeer): Promise<Peer> {
  const { members, endpoint } = muster;
  using api = createClusterApi(endpoint);
  const patch = { spec: { lxdAPI: { https: true } } };
  await api.mergePatch(clusters, { name: clusterName }, patch, {}, AbortSignal.timeout(timeoutMs));
  const system = await askLxdApi({ kind: 'lxd', members }, endpoint);
  return {
    ...(await askAsPeer({ ...system, name: "Muster through LXD's API" }, endpoint)),
    waitForLeader: (former) => muster.waitForLeader(former),
    findDaemon: (member) => muster.findDaemon(member),
    revive: (member) => muster.revive(member),
  };
}

async function askAsPeer(
  system: DiskSystem,
  client: ApiEndpoint,
): Promise<Omit<Peer, 'findDaemon' | 'revive' | 'waitForLeader'>> {
  const first = system.members[0] ?? assert.fail('the cluster has no member');
  const agent = await createLxdAgent(first, client);
  const callOf = ({ address }: LabMember) =>
    createClient({ ...urlToHttpOptions(new URL(`https://${address}`)), agent }).call;
  const call = callOf(first);
  const disks = askForDisks(call);
  return {
    ...system,
    createBare: (name, launch) => disks.create(name, launch, { profiles: [] }),
    async list() {
      const found = (await call('GET', '/1.0/instances?recursion=1')) as readonly LxdInstance[]; // LXD's own form
      // Those of a member that has not answered are listed too, as in error.
      return found.filter(({ status }) => status !== 'Error').map(({ name }) => name);
    },
    async writeNote(asked, name, note) {
      await callOf(asked)('PATCH', `/1.0/instances/${name}`, { config: { 'user.note': note } });
    },
    async readNote(asked, name) {
      return ((await callOf(asked)('GET', `/1.0/instances/${name}`)) as LxdInstance).config['user.note']; // LXD's own form
    },
    async listen({ address }, name, onChange) {
      const socket = new WebSocket(`wss://${address}/1.0/events?type=lifecycle`, { agent });
      socket.on('message', (message: Buffer) => {
        const { action, source } = (JSON.parse(message.toString()) as LxdEvent).metadata; // LXD's own form
        if (action === 'instance-updated' && source === `/1.0/instances/${name}`) onChange();
      });
      await once(socket, 'open');
      return { [Symbol.dispose]: () => socket.terminate() };
    },
    // Neither offers QEMU without KVM.
    hasKvm: async () => (await call('GET', '/1.0')).environment?.driver.includes('qemu') === true,
    addMachineImage: async (name, qcow2) => system.addImage(name, await wrapMachineImage(qcow2)),
    async launchMachine(name, launch) {
      const config = { 'limits.memory': '256MiB', 'security.secureboot': 'false' };
      await disks.create(name, launch, { type: 'virtual-machine', config });
      await system.start(name);
    },
  };
}

/** In LXD's unified form, in a new directory beside the disk. */
async function wrapMachineImage(qcow2: string): Promise<string> {
  const work = await mkdtemp(`${qcow2}.`);
  const file = path.join(work, 'image.tar');
  await writeFile(path.join(work, 'metadata.yaml'), `architecture: ${machine()}\ncreation_date: 1\n`);
  await copyFile(qcow2, path.join(work, 'rootfs.img'));
  await runCommand('tar', ['-cf', file, '-C', work, 'metadata.yaml', 'rootfs.img']);
  return file;
}
