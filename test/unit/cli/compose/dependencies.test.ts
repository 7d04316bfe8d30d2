import assert from 'node:assert/strict';
import { compose, readLastSpec } from '../../../support/compose.ts';

const others = `
services:
  plain: { image: x }
  checked: { image: x, healthcheck: { test: 'true' } }
  unchecked: { image: x, healthcheck: { test: [NONE] } }
  loop: { image: x, restart: always }
  once: { image: x, restart: 'no' }
  job: { image: x }
  debug: { image: x, profiles: [debug], depends_on: { plain: { condition: service_completed_successfully } } }
  off: { image: x, scale: 0, restart: always }
  app: { image: x, depends_on: { job: { condition: service_completed_successfully } } }`;

describe('cli/compose: dependencies and defaults', () => {
  const cases: readonly (readonly [keys: string, after: readonly string[] | undefined, note?: RegExp])[] = [
    ['depends_on: [plain, unchecked]', ['plain', 'unchecked']],
    ['depends_on: [checked]', ['checked'], /depends_on: checked is waited for until it is healthy/],
    ['depends_on: {checked: {condition: service_started}}', ['checked'], /until it is healthy/],
    ['depends_on: {checked: {condition: service_healthy}}', ['checked']],
    ['depends_on: {plain: {condition: service_healthy}}', ['plain'], /HEALTHCHECK is ignored/],
    ['depends_on: {job: {condition: service_completed_successfully}}', ['job']],
    ['depends_on: {loop: {condition: service_completed_successfully}}', ['loop'], /expected to run once/],
    ['depends_on: [once]', ['once'], /if it fails at once/],
    ['depends_on: [job]', ['job'], /until it has completed/],
    ['depends_on: {plain: {required: false}}', ['plain'], /despite "required: false"/],
    ['depends_on: {debug: {required: false}}', undefined],
    ['depends_on: [debug]', undefined, /debug is skipped or missing/],
    ['depends_on: ["off"]', undefined, /off is skipped or missing/],
    ['links: ["plain:db"]', ['plain']],
    ['links: [checked]', ['checked'], /links: checked is waited for until it is healthy/],
    ['links: [checked], depends_on: {checked: {condition: service_healthy}}', ['checked']],
  ];
  for (const [keys, after, note = /^$/] of cases)
    it(`translates ${keys}`, async () => {
      const translation = await compose(`${others}\n  web: { image: x, restart: always, ${keys} }`);
      assert.deepEqual(Reflect.get(readLastSpec(translation) ?? {}, 'boot'), after && { after });
      assert.match(translation.notes.filter((line) => line.includes('services.web')).join('\n'), note);
    });

  it('keeps a job from serving, so that its dependents wait for its exit', async () => {
    const { objects } = await compose(others);
    assert.partialDeepStrictEqual(
      objects.find(({ metadata }) => metadata.name === 'job'),
      { spec: { boot: { restartPolicy: 'OnFailure' }, readiness: { command: ['false'] } } },
    );
  });

  it('runs a service without a policy once', async () =>
    assert.partialDeepStrictEqual(readLastSpec(await compose('services: {a: {image: x}}')), {
      boot: { restartPolicy: 'Never' },
    }));

  it('declares a volume as shared that several services or replicas write', async () => {
    const { objects } = await compose(`services:
  a: { image: x, volumes: ['both:/b', 'own:/o'] }
  b: { image: x, volumes: ['both:/b', 'own:/o:ro'] }
  c: { image: x, scale: 2, volumes: ['pair:/p'] }
volumes: { both: , own: , pair: }`);
    const shared = objects.filter((one) => 'spec' in one && 'shared' in one.spec);
    assert.deepEqual(
      shared.map(({ metadata }) => metadata.name),
      ['both', 'pair'],
    );
  });

  it('refuses services that wait for each other', () =>
    assert.rejects(
      compose('services: {a: {image: x, depends_on: [b]}, b: {image: x, links: [a]}}'),
      /cycle: a, b, a/,
    ));

  it('notes an alias that links give to two services', async () => {
    const { notes } = await compose(
      `${others}\n  a: { image: x, links: ['plain:db'] }\n  b: { image: x, links: ['loop:db'] }`,
    );
    assert.match(notes.join('\n'), /"db" in links names several services/);
  });

  it('refuses a condition that Compose does not have', () =>
    assert.rejects(
      compose(`${others}\n  web: { image: x, depends_on: { plain: { condition: service_healty } } }`),
      /did you mean.*service_healthy/,
    ));

  it("names the volumes for which Compose's default is another", async () => {
    const { defaults } = await compose(`${others}\nvolumes: { data: , theirs: { external: true } }`);
    assert.equal(defaults.length, 1);
    assert.match(defaults[0] ?? '', /Compose: data\.$/);
    assert.deepEqual((await compose('services: {a: {image: x, restart: "no"}}')).defaults, []);
  });
});
