import axe, { type AxeResults } from 'axe-core';
import type { BrowserContext, Locator, Page } from 'playwright-core';

type Role = Parameters<Page['getByRole']>[0];

const axeTags = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'];
// What decides how the page looks. Names are left out of the path: one instance's page is like another's.
const describeView = `JSON.stringify([
  location.pathname.replace(/(instances\\/[^/]+)\\/[^/]+/, '$1'), innerWidth, matchMedia('(prefers-color-scheme: dark)').matches,
  ...['dialog', '.menu', '.dock', '.panel', '.banner', '.login', '.empty', '[role=alert]', '.cm-editor'].map((part) => !!document.querySelector(part)),
  document.querySelector('dialog')?.ariaLabel.split(' ')[0],
])`;

/**
 * One person at the page. Things are found as people find them, by role and name. Every view that is acted on is checked
 * by axe, and whatever the browser complains of is kept for the end of the test.
 */
export class Visit {
  readonly page: Page;
  clickCount = 0;
  readonly #checked: Set<string>;
  readonly #complaints: string[] = [];
  readonly #expected: RegExp[] = [];

  /** `checked`: the views that axe has seen in this run. */
  constructor(page: Page, checked: Set<string>) {
    this.page = page;
    this.#checked = checked;
    page.on('pageerror', (error) => this.#complaints.push(`uncaught: ${error.stack ?? error.message}`));
    page.on('dialog', (dialog) => {
      this.#complaints.push(`the browser has opened a box: ${dialog.message()}`);
      void dialog.accept();
    });
    // The page tries such a write again when a status was written in between.
    const conditional = new Set<string>();
    page.on('request', (request) => {
      if (request.method() === 'PATCH' && request.postData()?.includes('"resourceVersion"') === true)
        conditional.add(request.url());
    });
    // A breach of the content policy is told here too.
    page.on('console', (message) => {
      const { url } = message.location();
      const isRetried = message.text().includes('status of 409') && conditional.has(url);
      if (message.type() === 'error' && !isRetried) this.#complaints.push(`${message.text()} at ${url}`);
    });
  }

  get context(): BrowserContext {
    return this.page.context();
  }

  /** Chromium writes each refusal and each broken connection to the console. A flow that provokes some names them. */
  expect(complaint: RegExp): void {
    this.#expected.push(complaint);
  }

  /** Loads the page again, as from a link. */
  async open(path: string): Promise<void> {
    await this.page.goto(new URL(`/ui/${path}`, this.page.url()).href);
    await this.settle();
  }

  async settle(): Promise<void> {
    await this.page.getByRole('heading', { level: 1 }).waitFor();
    await this.page.getByText('Loading…').first().waitFor({ state: 'detached' });
  }

  find(role: Role, name?: RegExp | string, within: Locator | Page = this.page): Locator {
    return within.getByRole(role, name === undefined ? {} : { name, exact: true });
  }

  /** Of a list: the row that has a link of this name. */
  row(name: string): Locator {
    return this.find('row').filter({ has: this.find('link', name) });
  }

  async see(within: Locator, text: RegExp | string): Promise<void> {
    await within
      .filter({ hasText: text })
      .first()
      .waitFor()
      .catch(async (cause: unknown) => {
        const shown = (await within.allInnerTexts()).join(' | ').slice(0, 2_000);
        throw new Error(`the page does not show ${String(text)}, but: ${shown}`, { cause });
      });
  }

  async click(target: Locator): Promise<void> {
    await target.waitFor();
    await this.check();
    await target.click();
    this.clickCount += 1;
  }

  /** A button; of the dialog, if one is open. */
  async press(name: RegExp | string): Promise<void> {
    await this.click(
      this.find('button', name, this.page.locator('dialog[open], body:not(:has(dialog[open]))')),
    );
  }

  async choose(name: string, item: string): Promise<void> {
    await this.press(`More actions for ${name}`);
    await this.click(this.find('menuitem', item));
  }

  async fill(label: RegExp | string, text: string): Promise<void> {
    await this.page.getByLabel(label, { exact: true }).fill(text);
  }

  async palette(text: string): Promise<void> {
    await this.page.keyboard.press('Control+k');
    await this.page.keyboard.type(text);
    const best = this.find('option', undefined, this.find('listbox', 'Results')).first();
    await best.and(this.page.getByRole('option', { disabled: false })).waitFor();
    await this.check();
    await this.page.keyboard.press('Enter');
  }

  async check(): Promise<void> {
    await this.settle();
    const view = String(await this.page.evaluate(describeView));
    if (this.#checked.has(view)) return;
    // The content policy refuses a script element, but not the debugger.
    if ((await this.page.evaluate('typeof axe')) === 'undefined') await this.page.evaluate(axe.source);
    const options = JSON.stringify({ runOnly: axeTags, resultTypes: ['violations'], preload: false });
    const violations = await this.page.evaluate<AxeResults['violations']>(
      `axe.run(${options}).then((all) => all.violations)`,
    );
    const found = violations.flatMap(({ id, nodes }) =>
      nodes
        .slice(0, 3)
        .map(({ html, failureSummary = '' }) => `${id}: ${html.slice(0, 200)} ${failureSummary}`),
    );
    this.#complaints.push(...found.map((one) => `axe, at ${view}: ${one}`));
    this.#checked.add(view);
  }

  /** What nobody has expected. */
  listComplaints(): readonly string[] {
    return this.#complaints.filter((text) => !this.#expected.some((pattern) => pattern.test(text)));
  }
}
