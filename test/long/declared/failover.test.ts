import { describeFailover } from '../../support/declared/describe-failover.ts';
import { useTwoSites } from '../../support/declared/two-sites.ts';

describe('long: an automatic failover between two sites that run from Git, beside forced applies', function () {
  this.timeout(400_000);
  this.bail(true); // each test continues where the previous one ended
  describeFailover(
    useTwoSites({ a: { name: 'dfoa', members: 1 }, b: { name: 'dfob', members: 1 } }),
    'commits',
  );
});
