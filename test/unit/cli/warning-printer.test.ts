import assert from 'node:assert/strict';

import { WarningPrinter } from '../../../src/cli/shared/warning-printer.ts';

describe('cli/shared/warning-printer', () => {
  const erased = 'Instance web: the root disk and its snapshots are erased';
  const restarted = 'Instance web: restarted for the move';
  const cases = [
    ['delete', 'DELETE', erased, false],
    ['delete', 'DELETE', 'StorageVolume web: the volume and its snapshots are erased', true],
    ['export', 'DELETE', erased, false],
    ['restart', 'PATCH', `${erased}, because the replica is replaced`, true],
    ['move', 'PATCH', restarted, false],
    ['edit', 'PATCH', restarted, true],
  ] as const;
  for (const [command, method, text, isPrinted] of cases)
    it(`${command} ${isPrinted ? 'prints once' : 'omits'} "${text}"`, () => {
      const lines: string[] = [];
      const printer = new WarningPrinter((line) => lines.push(line));
      printer.command = command;
      const request = { method, path: '/apis/muster.dev/v1alpha1/namespaces/default/instances/web' };
      printer.print(text, request);
      printer.print(text, request);
      assert.deepEqual(lines, isPrinted ? [`Warning: ${text}`] : []);
    });
});
