import { describeResticReader } from '../../support/contracts/restic-reader-contract.ts';

describe("backup: reading what the host's restic has written", function () {
  this.timeout(120_000);
  describeResticReader(() => 'restic');
});
