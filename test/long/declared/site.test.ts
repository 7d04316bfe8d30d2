import assert from 'node:assert/strict';
import { useExampleSite } from '../../support/declared/use-example-site.ts';

describe('long: the example site on five hosts', function () {
  this.timeout(1_200_000);
  this.bail(true); // each test continues where the previous one ended
  const { site, recovery, query } = useExampleSite('docs/how-to/site.md', {
    paris: { name: 'lparis', hosts: 3 },
    rome: { name: 'lrome', hosts: 2 },
  });

  it('comes back with its data and its link after every host of paris is destroyed', async () => {
    await query('create table orders as select generate_series(1, 1000) as id');
    for (const step of recovery)
      await (step.command === 'destroy paris' ? site.destroy('paris') : site.run(step));
    assert.equal(await query('select count(*) from orders'), '1000');
    await site.run({ command: 'muster replicator run to-rome -n shop', place: 'paris1' });
    const wait = 'kubectl wait --for=condition=Healthy gitrepo/site -n muster-system --timeout=5m';
    for (const place of ['paris1', 'rome1']) await site.run({ command: wait, place });
  });
});
