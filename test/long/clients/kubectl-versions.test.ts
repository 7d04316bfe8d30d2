import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { createKubectl } from '../../support/clients/run-kubectl.ts';
import { useEveryCommand } from '../../support/clients/use-every-command.ts';

/** Those between are part of every run of the tests: `test/conformance/foreign-clients.test.ts`. */
const minors = [20, 22, 23, 24, 25, 26, 28, 29, 31, 33, 34];

describe('long: old and new kubectl versions', function () {
  this.timeout(90_000);
  let directory = '';
  let server: TestApiServer;

  before(async () => {
    server = await startTestApiServer();
    directory = mkdtempSync(join(tmpdir(), 'muster-kubectls-'));
  });
  after(async () => {
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });

  for (const minor of minors) {
    it(`works with kubectl 1.${minor}`, () =>
      useEveryCommand(
        createKubectl(directory, server.url, server.adminTls, `kubectl-1.${minor}`),
        `k-${minor}`,
      ));
  }
});
