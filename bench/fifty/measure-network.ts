import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';

import { isTrue } from '../../src/api/conditions.ts';
import type { Network } from '../../src/api/generated/network.ts';
import { medianOf } from '../kit/latencies.ts';
import { findPrograms, sampleProcesses } from '../kit/sample-processes.ts';
import { namesOf, poll, time } from '../systems/system.ts';
import type { CpuShares } from './cpu-shares.ts';
import { settle } from './measure-kill.ts';
import type { LargeMuster } from './muster-cluster.ts';
import { measureCosts } from './read-costs.ts';

export interface NetworkFigures {
  readonly idleCores: number;
  readonly idleBytes: number;
  /** For each new network: what the median spare received beyond its idle traffic, and the time until `Ready`. */
  readonly networks: readonly { readonly receivedBytes: number; readonly readyMs: number }[];
}

const networks = '/apis/muster.dev/v1alpha1/networks';
const idleMs = 10_000;
// Includes the Events that follow.
const tailMs = 2_500;

/** Measures the idle cluster, and then the creation of three networks, one after the other. */
export async function measureNetworks(cluster: LargeMuster, shares: CpuShares): Promise<NetworkFigures> {
  const roles = await settle(cluster, shares);
  const { members } = cluster;
  const client = cluster.clientOf(
    members.find(({ name }) => roles.get(name) === 'leader') ?? assert.fail('no leader'),
  );
  const spares = members.filter(({ name }) => roles.get(name) === 'spare');
  const idle = await measureCosts(members, shares, () => delay(idleMs));
  const idlePerMs = medianOf(spares.map(({ name }) => idle.get(name)?.receivedBytes ?? 0)) / idleMs;
  const created = [];
  for (const name of namesOf('bench', 3)) {
    let readyMs = 0;
    const costs = await measureCosts(spares, shares, async () => {
      readyMs = await time(async () => {
        const network = {
          apiVersion: 'muster.dev/v1alpha1',
          kind: 'Network',
          metadata: { name },
          spec: { type: 'bridge' },
        };
        assert.equal(await client.send('POST', networks, network), 201);
        const isReady = async (): Promise<boolean> =>
          isTrue((await client.get<Network>(`${networks}/${name}`)).status, 'Ready');
        await poll(`network ${name}`, isReady, 100);
      });
      await delay(tailMs);
    });
    const total = medianOf([...costs.values()].map(({ receivedBytes }) => receivedBytes));
    created.push({ readyMs, receivedBytes: total - idlePerMs * (readyMs + tailMs) });
  }
  return {
    idleCores: [...idle.values()].reduce((sum, { cpuMs }) => sum + cpuMs, 0) / idleMs,
    idleBytes: (await sampleProcesses((await findPrograms(members)).map(({ pid }) => pid))).pssBytes,
    networks: created,
  };
}
