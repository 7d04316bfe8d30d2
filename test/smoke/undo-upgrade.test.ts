import { testRoundTrip } from '../support/upgrade/round-trip.ts';

describe('smoke: an upgrade can be undone', function () {
  this.timeout(900_000);
  this.bail(true); // each case continues from the previous one
  testRoundTrip({ name: 'undoup', isWhole: false });
});
