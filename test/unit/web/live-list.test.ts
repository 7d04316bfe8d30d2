import assert from 'node:assert/strict';

import { apiError } from '../../../src/api/api-error.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { LiveList, type Page, type WatchEvent } from '../../../web/model/live-list.ts';

type Event = WatchEvent<KubernetesObject>;

/** `web@3` */
function build(word: string): KubernetesObject {
  const [name = '', resourceVersion = ''] = word.split('@');
  return { apiVersion: 'v1', kind: 'Thing', metadata: { name, resourceVersion } };
}

function page(resourceVersion: string, words: string, next = ''): Page<KubernetesObject> {
  return { metadata: { resourceVersion, continue: next }, items: words.split(' ').map(build) };
}

const changed = (word: string): Event => ({ type: 'MODIFIED', object: build(word) });
const deleted = (word: string): Event => ({ type: 'DELETED', object: build(word) });
const bookmark = (version: string): Event => ({ type: 'BOOKMARK', object: build(`@${version}`) });
const expired: Event = { type: 'ERROR', object: apiError('Expired', 'too old').status };
const cut = new Error('cut');

/** Answers each request with the next of the script, and tells what was asked and each state that could have been drawn. */
async function play(script: readonly (Error | Page<KubernetesObject> | readonly Event[])[]) {
  const rest = [...script];
  const asked = [] as string[];
  const shown = [] as string[];
  const over = new AbortController();
  const next = <T>(question: string): Promise<T> => {
    asked.push(question);
    const answer = rest.shift();
    if (rest.length === 0) over.abort();
    return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer as T);
  };
  const live: LiveList<KubernetesObject> = new LiveList({
    list: (token) => next(`list ${token ?? ''}`.trim()),
    watch: async (version) => ReadableStream.from([await next<readonly Event[]>(`watch ${version}`)]),
    sleep: () => Promise.resolve(),
    onChange() {
      const words = live.list().map(({ metadata }) => `${metadata.name}@${metadata.resourceVersion ?? ''}`);
      const state = words.join(' ') + (live.error === undefined ? '' : ' (stale)');
      if (shown.at(-1) !== state) shown.push(state);
    },
  });
  await live.run(over.signal);
  return { asked, shown };
}

describe('web/model/live-list', () => {
  const cases = [
    {
      name: 'shows the first page before the second is there, in the order in which people count',
      script: [page('5', 'w10@1', 'more'), page('5', 'w2@2'), [changed('w3@6')]],
      asked: ['list', 'list more', 'watch 5'],
      shown: ['w10@1', 'w2@2 w10@1', 'w2@2 w3@6 w10@1'],
    },
    {
      name: 'goes on from the last event or bookmark',
      script: [page('5', 'a@1'), [changed('a@6')], [bookmark('9')], []],
      asked: ['list', 'watch 5', 'watch 6', 'watch 9'],
      shown: ['a@1', 'a@6'],
    },
    {
      name: 'is not set back by an event that comes twice or late',
      script: [page('5', 'a@1'), [changed('a@7'), changed('a@7'), changed('a@6'), deleted('a@6')], []],
      asked: ['list', 'watch 5', 'watch 7'],
      shown: ['a@1', 'a@7'],
    },
    {
      name: 'has once what was deleted and made anew between two drawings',
      script: [page('5', 'a@1 b@2'), [deleted('a@6'), changed('a@7'), deleted('b@8'), changed('c@9')]],
      asked: ['list', 'watch 5'],
      shown: ['a@1 b@2', 'a@7 c@9'],
    },
    {
      name: 'lists again after a gap, without emptying the screen',
      script: [page('5', 'a@1 b@2'), [expired], page('20', 'b@2', 'more'), page('20', 'c@19'), []],
      asked: ['list', 'watch 5', 'list', 'list more', 'watch 20'],
      shown: ['a@1 b@2', 'b@2 c@19'],
    },
    {
      name: 'keeps what it has while it is cut off, and says so',
      script: [page('5', 'a@1'), cut, []],
      asked: ['list', 'watch 5', 'watch 5'],
      shown: ['a@1', 'a@1 (stale)', 'a@1'],
    },
    {
      name: 'asks the list why a watch keeps failing',
      script: [page('5', 'a@1'), cut, cut, cut, page('8', 'b@8'), []],
      asked: ['list', 'watch 5', 'watch 5', 'watch 5', 'list', 'watch 8'],
      shown: ['a@1', 'a@1 (stale)', 'b@8 (stale)', 'b@8'],
    },
  ];
  for (const { name, script, ...want } of cases)
    it(name, async () => assert.deepEqual(await play(script), want));
});
