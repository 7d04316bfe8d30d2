import assert from 'node:assert/strict';

import { useBrowser } from '../../support/browser/use-browser.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { buildInstance } from '../../support/workloads/instances.ts';
import { bootMs, driveMachine, importMachineImage } from '../../support/workloads/machines.ts';

describe('the web page: a virtual machine', function () {
  this.timeout(2 * bootMs);
  const cluster = useTestCluster({ name: 'webv', members: 1, prepare: importMachineImage });
  const flow = useBrowser(cluster);
  const machine = driveMachine(cluster, 'vm');

  flow('shows its screen, and types text into it', 'instances', async (visit) => {
    await cluster().apply(
      buildInstance('vm', {
        type: 'virtual-machine',
        image: 'guest',
        resources: { memory: '256MiB' },
        security: { secureBoot: false },
      }),
    );
    await machine.untilReady();
    await machine.sh('setsid sh -c "head -n 1 /dev/tty1 >/tmp/typed" >/dev/null 2>&1 </dev/null &');
    await visit.choose('vm', 'Screen');
    await visit.press('Type text');
    await visit.fill('Text', 'Hello, World_1!\n');
    await visit.press('Send');
    await eventually('typed line', 60_000, async () =>
      assert.equal(await machine.sh('cat /tmp/typed'), 'Hello, World_1!'),
    );
    const countColours = `(() => {
      const canvas = document.querySelector('.dock canvas');
      return new Set(new Uint32Array(canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.buffer)).size;
    })()`;
    await eventually('a picture', 60_000, async () =>
      assert(Number(await visit.page.evaluate(countColours)) > 1),
    );
    await visit.press('Close screen of vm');
  });
});
