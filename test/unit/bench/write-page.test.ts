import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';

import type { Row } from '../../../bench/peers/peer.ts';
import {
  drawFigures,
  findUnexplained,
  formatFigures,
  replaceRegion,
} from '../../../bench/peers/write-page.ts';

const names = ['Muster', 'LXD 5.0.2', 'Incus 6.0.4'];
const rows: readonly Row[] = [
  { what: 'launch', unit: 'ms', samples: [[300, 100, 200], [800], [400]] },
  { what: 'join', unit: 'ms', samples: [[90], [1000], [100]] },
  { what: 'machine', unit: 'ms', samples: [[], [], []] },
];

describe('bench/peers/write-page', () => {
  it('computes ratios of medians, and leaves unmeasured cells empty', () => {
    assert.deepEqual(
      formatFigures(names, rows)
        .replaceAll(/ +/g, ' ')
        .match(/^\| \w.*/gm),
      [
        '| launch | ms | 200 (100 to 300) | 800 | 400 | 0.25 | 0.50 | 3 |',
        '| join | ms | 90 | 1,000 | 100 | 0.09 | 0.90 | 1 |',
        '| machine | ms | – | – | – | – | – | 0 |',
      ],
    );
    assert.doesNotMatch(drawFigures(names, rows), /NaN|machine/);
  });

  it("adds the results of Muster through LXD's API, as a ratio to LXD", () => {
    const measured = rows.map((row) => (row.what === 'launch' ? { ...row, lxdApiSamples: [240] } : row));
    const table = formatFigures(names, measured).replaceAll(/ +/g, ' ');
    assert.match(table, /^\| launch .* 3 \| 240 \| 0.30 \|\n\| join .* 1 \| – \| – \|$/m);
  });

  it('requires an explanation for each result where Muster is not clearly ahead of LXD or Incus', () => {
    assert.deepEqual(findUnexplained('A join is quick.', rows), ['join']);
    assert.deepEqual(findUnexplained('**Join** waits for a token.', rows), []);
  });

  it('keeps the manually written parts of the page', () => {
    const page = readFileSync(path.join(import.meta.dirname, '../../../docs/benchmarks/peers.md'), 'utf8');
    const fill = (text: string, into: string) =>
      replaceRegion(replaceRegion(into, 'figures', text), 'timeline', text);
    const renewed = fill('NEW', fill('OLD', page));
    const [, ...byHand] = page.split(/<!-- (?:figures|timeline) -->[^]*?<!-- end of \w+ -->/);
    assert.deepEqual(renewed.match(/NEW|OLD/g), ['NEW', 'NEW']);
    assert(byHand.length === 2 && byHand.every((text) => renewed.includes(text)));
    assert.throws(() => replaceRegion('# A page', 'figures', ''), /needs "<!-- figures -->"/);
  });
});
