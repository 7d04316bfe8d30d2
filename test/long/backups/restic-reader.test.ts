import { findCondaTool } from '../../support/clients/conda-tools.ts';
import { describeResticReader } from '../../support/contracts/restic-reader-contract.ts';

describe('long: reading what restic 0.18 has written', function () {
  this.timeout(120_000);
  describeResticReader(() => findCondaTool('bin/restic'));
});
