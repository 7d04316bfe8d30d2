import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { instances, instanceSets, networkForwards } from '../../../src/api/generated/resources.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { runMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { launchGuests, runIn } from '../clusters/ovn-cluster.ts';
import { eventually } from '../eventually.ts';
import { buildForward } from '../policy/cast.ts';

interface LoadResult {
  readonly answered: number;
  readonly lost: readonly string[];
}

export interface WebSet {
  readonly network: string;
  readonly listenAddress: string;
  readonly replicas: number;
}

// "/cgi-bin/slow?N" answers after N seconds.
const installServer = `mkdir -p /www/cgi-bin; echo up >/www/index.html
cat >/www/cgi-bin/slow <<'END'
#!/bin/sh
sleep $QUERY_STRING
printf 'Content-Type: text/plain\\r\\n\\r\\nup\\n'
END
chmod +x /www/cgi-bin/slow
echo ::respawn:/bin/httpd -f -h /www >>/etc/inittab`;

/** Launches the container "client" on n1, and the set and the forward "web": web servers on port 80. */
export async function applyWebSet(
  cluster: TestCluster,
  { network, listenAddress, replicas }: WebSet,
): Promise<void> {
  await launchGuests(cluster, [{ key: 'client', member: 1, nic: { network } }]);
  await cluster.kubectl(['exec', 'client', '--', 'sh', '-ec', installServer]);
  await runMuster(cluster, ['publish', 'client', '--alias', 'web']);
  const labels = { app: 'web' };
  const devices = {
    root: { type: 'disk', disk: { path: '/', pool: 'local' } },
    eth0: { type: 'nic', nic: { network } },
  };
  const template = {
    metadata: { labels },
    spec: { image: 'web', profiles: [], readiness: { port: 80 }, devices },
  };
  await cluster.apply({
    apiVersion: musterApiVersion,
    kind: 'InstanceSet',
    metadata: { name: 'web' },
    spec: { replicas, template, updateStrategy: { type: 'Replace' } },
  });
  const targets = [{ instanceSelector: { matchLabels: labels } }];
  await cluster.apply(
    buildForward('default/web', { network, listenAddress, ports: [{ port: 80 }], targets }),
  );
  await waitForWebSet(cluster);
}

/** Replaces every replica. */
export async function rollWebSet(cluster: TestCluster, round: number): Promise<void> {
  const patch = { spec: { template: { metadata: { labels: { round: String(round) } } } } };
  await cluster.kubectl(['patch', 'instanceset/web', '--type=merge', '-p', JSON.stringify(patch)]);
  await waitForWebSet(cluster);
}

/** Until the set is up to date, and all its replicas are targets. */
export function waitForWebSet(cluster: TestCluster): Promise<void> {
  return eventually('the replicas of web', 150_000, async () => {
    const { metadata, spec, status } = await cluster.get(instanceSets, 'web');
    assert(
      isTrue(status, 'Ready') && status?.observedGeneration === metadata.generation,
      JSON.stringify(status),
    );
    assert.equal((await cluster.get(networkForwards, 'web')).status?.targets?.length, spec.replicas);
    assert((await cluster.list(instances)).every((one) => one.status?.move === undefined));
  });
}

export async function waitForAnswer(client: readonly string[], listenAddress: string): Promise<void> {
  await eventually('an answer', 30_000, () =>
    runIn(client, `busybox timeout 2 busybox wget -qO- http://${listenAddress}/`),
  );
}

/** Runs `work` while each client sends short and slow requests, and fails if one is lost. `clients` enter network namespaces. */
export async function expectNoLoss(
  clients: readonly (readonly string[])[],
  listenAddress: string,
  work: () => Promise<unknown>,
): Promise<number> {
  const urls = ['/', '/cgi-bin/slow?1', '/cgi-bin/slow?2'].map((one) => `http://${listenAddress}${one}`);
  const script = path.join(import.meta.dirname, 'load-process.ts');
  const loads = clients.map(([program = '', ...args]) =>
    spawn(program, [...args, process.execPath, script, ...urls], { stdio: ['pipe', 'pipe', 'inherit'] }),
  );
  const printed = Promise.all(loads.map(({ stdout }) => json(stdout) as Promise<LoadResult>));
  try {
    await work();
  } finally {
    for (const { stdin } of loads) stdin.end();
    await Promise.allSettled([printed]);
  }
  const results = await printed;
  assert.deepEqual(
    results.map(({ lost }) => lost),
    clients.map(() => []),
  );
  assert(
    results.every(({ answered }) => answered > urls.length),
    JSON.stringify(results),
  );
  return results.reduce((sum, { answered }) => sum + answered, 0);
}
