import { listPages, runElsewhere } from '../../support/docs/list-pages.ts';
import { tryPage } from '../../support/docs/try-page.ts';

// One page: npm run test:one -- test/long/clients/pages.test.ts --grep healing
describe('long: the pages of the docs', function () {
  this.timeout(1_200_000);

  for (const { file, steps } of listPages()) {
    if (steps.length === 0 || file in runElsewhere) continue;
    it(`runs every documented command of ${file}`, () => tryPage(file, { name: 'pages' }));
  }
});
