import assert from 'node:assert/strict';

import type { Browser, BrowserContextOptions } from 'playwright-core';

import { runMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { addVisitorHost, launchChromium, startForwarder } from './chromium.ts';
import { Visit } from './visit.ts';

interface VisitOptions extends BrowserContextOptions {
  /** `muster ui` unless said; `link` is `muster ui --link`; `stranger` goes to the first member and is not signed in. */
  readonly way?: 'forwarder' | 'link' | 'stranger';
}

type Flow = (visit: Visit, begin: (path: string, options?: VisitOptions) => Promise<Visit>) => Promise<void>;

const timeoutMs = 60_000;

/**
 * Registers mocha's hooks for a Chromium, and answers what registers a flow: a test that begins at `path` in a browser
 * without a past, and fails also for what axe finds at its end or the browser has complained of.
 */
export function useBrowser(cluster: () => TestCluster) {
  const running: { browser?: Browser; host: string } = { host: '' };
  const checked = new Set<string>();
  before(async () => {
    running.host = await addVisitorHost(cluster().lab);
    running.browser = await launchChromium(running.host);
  });
  after(() => running.browser?.close());

  async function begin(undo: AsyncDisposableStack, path: string, options: VisitOptions): Promise<Visit> {
    const { way = 'forwarder', ...settings } = options;
    assert(running.browser !== undefined);
    const { kubectlEnv } = cluster();
    const links = {
      forwarder: () => undo.use(startForwarder(running.host, kubectlEnv)).nextLink(),
      link: () => runMuster({ kubectlEnv }, ['ui', '--link']),
      stranger: () => Promise.resolve(`https://${cluster().lab.member(1).address}/ui/${path}`),
    };
    const link = (await links[way]()).trim();
    const context = undo.use(
      await running.browser.newContext({
        ignoreHTTPSErrors: true,
        viewport: { width: 1_366, height: 860 },
        ...settings,
      }),
    );
    context.setDefaultTimeout(timeoutMs);
    const visit = new Visit(await context.newPage(), checked);
    await visit.page.goto(link.replace('/ui/login', `/ui/${path}`));
    await visit.settle().catch((cause: unknown) => {
      throw new Error(`the page has not come up: ${visit.listComplaints().join('; ')}`, { cause });
    });
    return visit;
  }

  return (title: string, path: string, options: Flow | VisitOptions, given?: Flow): void => {
    it(title, async () => {
      const [flow, settings] = typeof options === 'function' ? [options, {}] : [given, options];
      await using undo = new AsyncDisposableStack();
      const visits: Visit[] = [];
      const beginOne = async (at: string, more: VisitOptions = {}): Promise<Visit> => {
        visits.push(await begin(undo, at, more));
        return visits.at(-1) ?? assert.fail();
      };
      try {
        await flow?.(await beginOne(path, settings), beginOne);
        for (const visit of visits) await visit.check();
      } catch (error) {
        for (const visit of visits)
          console.log(
            `--- ${visit.page.url()}\n${(await visit.page.locator('body').ariaSnapshot()).slice(0, 5_000)}\n${visit.listComplaints().join('\n')}`,
          );
        throw error;
      }
      const complaints = visits.flatMap((visit) => visit.listComplaints());
      if (complaints.length > 0) throw new Error(complaints.join('\n'));
    });
  };
}
