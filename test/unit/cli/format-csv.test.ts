import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { formatCsv } from '../../../src/cli/shared/output.ts';

function readWithPython(csv: string): unknown {
  const script =
    'import csv,io,json,sys; print(json.dumps(list(csv.reader(io.StringIO(sys.stdin.buffer.read().decode(), newline="")))))';
  return JSON.parse(execFileSync('python3', ['-c', script], { input: csv, encoding: 'utf8' }));
}

describe('cli/format-csv', () => {
  it('quotes text so that a CSV parser reads it back unchanged', () => {
    const row = [
      'a\nb',
      'a\r\nb',
      'a\tb',
      'x, "y"',
      'a\u200cb',
      '\u{1f469}\u200d\u{1f4bb}',
      '',
      '-',
      '-1',
      'a=b',
    ];
    assert.deepEqual(readWithPython(formatCsv([row, row])), [row, row]);
  });

  it('prevents spreadsheet formula injection', () => {
    const row = [
      '=1+1',
      '+A1',
      '-1+A1',
      '@SUM(A1)',
      ' =1',
      '\t1',
      '\n=1',
      '\u200b=1',
      '\uff1d1',
      '=A("x","y")',
    ];
    assert.deepEqual(readWithPython(formatCsv([row])), [row.map((cell) => `'${cell}`)]);
  });

  it('escapes terminal control characters', () => {
    assert.equal(formatCsv([['a\u001b[2J', 'a\rb', 'a\u202eb']]), 'a\\u001b[2J,a\\u000db,a\\u202eb\n');
  });
});
