import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { root } from '../../../scripts/root.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { createClient, succeed } from '../../support/clients/run-kubectl.ts';
import { SimMembers } from '../../support/members/sim-members.ts';

const directory = path.join(root, 'examples', 'controller');

describe('client: the example controller', function () {
  this.timeout(120_000);

  it('has fewer than 100 lines', async () => {
    assert((await readFile(path.join(directory, 'controller.ts'), 'utf8')).split('\n').length < 100);
  });

  it('creates an instance for a DevBox, watches both, and ignores an instance that it does not own', async () => {
    const sim = await SimMembers.start();
    await using _daemons = sim.daemons;
    const KUBECONFIG = path.join(sim.daemons.dataDir('n1'), 'admin.kubeconfig');
    const client = createClient('kubectl', sim.daemons.root, ['--kubeconfig', KUBECONFIG]);
    const kubectl = (line: string, input?: string): Promise<string> =>
      succeed(client, line.split(' '), input);
    const apply = (name: string, size: string) =>
      kubectl(
        'apply -f -',
        JSON.stringify({
          apiVersion: 'example.com/v1',
          kind: 'DevBox',
          metadata: { name },
          spec: { image: 'busybox', size },
        }),
      );
    await kubectl(`apply -f ${directory}/crd.yaml`);
    await assert.rejects(apply('no.host.name', 'small'), /has no dots/);
    const { apiVersion, kind } = instances;
    const foreign = { apiVersion, kind, metadata: { name: 'devbox-taken' }, spec: { image: 'busybox' } };
    await kubectl('apply -f -', JSON.stringify(foreign));
    await apply('taken', 'small');
    const controller = spawn(process.execPath, ['--conditions=muster-source', 'controller.ts'], {
      cwd: directory,
      env: { KUBECONFIG },
    });
    const exited = once(controller, 'exit');
    const log = text(controller.stderr);
    try {
      await apply('ann', 'small');
      const first = await sim.until(
        instances,
        'devbox-ann',
        ({ spec }) => spec.resources?.memory === '256Mi',
      );
      await kubectl('wait --for=condition=Ready devbox/ann');
      assert.match(await kubectl('get devbox ann'), /^ann +True +\d+\.\d+/m);
      await apply('ann', 'large');
      await sim.until(instances, 'devbox-ann', ({ spec }) => spec.resources?.memory === '1Gi');
      await sim.remove(instances, 'devbox-ann');
      await sim.until(instances, 'devbox-ann', ({ metadata }) => metadata.uid !== first.metadata.uid);
      await kubectl('delete devbox ann');
      await sim.untilGone(instances, 'devbox-ann');
      await kubectl('wait --for=condition=Ready=False devbox/taken');
      assert.equal(await kubectl('get instance devbox-taken -o jsonpath={.metadata.ownerReferences}'), '');
      await sim.remove(instances, 'devbox-taken');
      await kubectl('wait --for=condition=Ready devbox/taken --timeout=1m');
    } finally {
      controller.kill();
      await exited;
    }
    assert.match(await log, /devbox-taken exists and does not belong to this DevBox/);
  });
});
