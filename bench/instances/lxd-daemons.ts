import { describeTestFolder } from '../../scripts/lab/checkout.ts';
import { ensureHub, ensureMemberNetwork } from '../../scripts/lab/host-network.ts';
import { createLab } from '../../scripts/lab/lab.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { startLxdCluster } from '../../test/support/old-hosts/lxd-cluster.ts';

export interface LxdDaemons extends AsyncDisposable {
  readonly members: readonly LabMember[];
}

/** An empty cluster, on test hosts like those of Muster. */
export async function startLxdDaemons(count: number): Promise<LxdDaemons> {
  const lab = createLab({ name: 'blxd', subnet: 98, directory: describeTestFolder('bench-blxd') });
  const hosts = Array.from({ length: count }, (_, index) => lab.member(index + 1));
  // Left by a run that was killed.
  await lab.purge();
  await using started = new AsyncDisposableStack();
  started.defer(() => lab.purge());
  await ensureHub(lab.spec);
  for (const host of hosts) await ensureMemberNetwork(lab.spec, host);
  const { daemons } = started.use(
    await startLxdCluster(hosts, (host) => ({ directory: host.dataDirectory })),
  );
  const kept = started.move();
  return {
    members: daemons.map(({ address, host }) => ({ ...host, address })),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}
