import assert from 'node:assert/strict';
import { evaluateHealth } from '../../../../../src/hostagent/storage/health/report-health.ts';

describe('hostagent/storage/health/report-health', () => {
  const warned = evaluateHealth({ totalBytes: 100, usedBytes: 99 }, []);
  const cases = [
    { name: 'says nothing below 85 %', usedBytes: 84, want: undefined },
    { name: 'warns at 85 %', usedBytes: 85, want: ['NearlyFull'] },
    { name: 'warns on just below the line', usedBytes: 84, told: warned, want: ['NearlyFull'] },
    { name: 'ends the warning well below it', usedBytes: 82, told: warned, want: undefined },
    {
      name: 'warns of metadata in an empty pool',
      usedBytes: 1,
      health: { metadataPercent: 85.5 },
      want: ['MetadataNearlyFull'],
    },
    {
      name: 'puts the gravest first',
      usedBytes: 90,
      health: { faults: ['it is degraded'] },
      failing: ['/dev/sdb'],
      want: ['Faulty', 'DiskFailing', 'NearlyFull'],
    },
  ];
  for (const { name, usedBytes, health = {}, failing = [], told, want } of cases) {
    it(name, () => {
      const { warnings } = evaluateHealth({ totalBytes: 100, usedBytes, health }, failing, told);
      assert.deepEqual(
        warnings?.map(({ reason }) => reason),
        want,
      );
    });
  }
});
