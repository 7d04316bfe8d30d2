import assert from 'node:assert/strict';
import { leaderTarget } from '../../../bench/api/measure-calls.ts';
import { fetchKubeApiserver, startKubeApiserver } from '../../../bench/api/kube-apiserver.ts';
import { startBenchCluster } from '../../../bench/kit/bench-cluster.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import {
  askCase,
  askInvalid,
  installCase,
  invalidPolicies,
  policyCases,
} from '../../support/apiserver/policy-cases.ts';
import { eventually } from '../../support/eventually.ts';

describe('long: admission policies beside the real kube-apiserver', function () {
  this.timeout(900_000);
  const stack = new AsyncDisposableStack();
  let muster: TestClient;
  let kube: TestClient;

  before(async () => {
    const report = () => undefined;
    await fetchKubeApiserver(report);
    const cluster = stack.use(await startBenchCluster({ name: 'vap', members: 1, report }));
    const connect = (at: Awaited<ReturnType<typeof leaderTarget>>) =>
      stack.adopt(createTestClient(at.url, at), (client) => client.close());
    kube = connect((await startKubeApiserver(stack, cluster)).at);
    muster = connect(await leaderTarget(cluster));
    const last = { what: 'last', policy: policyCases[0]?.policy ?? {}, answer: /^422/ };
    for (const api of [muster, kube])
      for (const [index, one] of [...policyCases, last].entries())
        await installCase(api, `case-${index}`, one);
    // Kubernetes loads policies in the background.
    await eventually('the last policy', 60_000, async () =>
      assert.match(await askCase(kube, `case-${policyCases.length}`, last), last.answer),
    );
  });
  after(() => stack.disposeAsync());

  for (const [index, one] of policyCases.entries())
    it(`gives the same verdict and message for ${one.what}`, async () => {
      const theirs = await askCase(kube, `case-${index}`, one);
      assert.match(theirs, one.answer);
      assert.equal(await askCase(muster, `case-${index}`, one), theirs);
    });

  for (const [index, [field, spec]] of invalidPolicies.entries())
    it(`refuses the same invalid policy ${index}, for ${field}`, async () => {
      assert.deepEqual(await askInvalid(muster, spec), await askInvalid(kube, spec));
    });
});
