import { testRoundTrip } from '../../support/upgrade/round-trip.ts';

describe('long: an upgrade can be undone, with a VM and mixed releases', function () {
  this.timeout(900_000);
  this.bail(true); // each case continues from the previous one
  testRoundTrip({ name: 'undoall', isWhole: true });
});
