import { globSync } from 'node:fs';
import path from 'node:path';

import { tryPage } from '../support/docs/try-page.ts';

describe('long: the pages for those who come from elsewhere', function () {
  this.timeout(1_200_000);

  for (const page of globSync('docs/coming-from/*.md', { cwd: path.join(import.meta.dirname, '../..') })) {
    it(`runs every command of ${page}`, () => tryPage(page, { name: 'pages', subnet: 209 }));
  }
});
