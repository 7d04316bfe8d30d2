import { knownResources } from '../../../web/model/kinds.ts';
import { showHostileObjects } from '../../support/browser/show-hostile-objects.ts';
import { useBrowser } from '../../support/browser/use-browser.ts';
import { useTestCluster } from '../../support/cluster.ts';

describe('long: the web page with hostile texts', function () {
  this.timeout(1_200_000);
  const cluster = useTestCluster({ name: 'webk', members: 1 });
  const flow = useBrowser(cluster);

  flow('shows hostile text in every field of every kind as plain text', 'account', (visit) =>
    showHostileObjects(cluster(), visit, knownResources),
  );
});
