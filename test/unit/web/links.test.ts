import assert from 'node:assert/strict';

import { isPagePath } from '../../../src/api/access/web-session.ts';
import { knownResources, refer, nameForKubectl } from '../../../web/model/kinds.ts';
import { linkTo, linkToList, linkToNew, linkToPage, readRoute } from '../../../web/model/links.ts';

const chairs = { apiVersion: 'example.org/v1', kind: 'Chair', plural: 'instances', namespaced: true };
const pods = { apiVersion: 'v1', kind: 'Pod', plural: 'pods', namespaced: true };
const read = (link: string) => readRoute(link, () => [chairs, pods]);

describe('web/model/links', () => {
  it('reads back the links of every kind, and a member serves the page at each', () => {
    for (const resource of [...knownResources, chairs, pods]) {
      const reference = refer(resource, 'system:a b?#', 'shop');
      assert.deepEqual(read(linkToList(resource)), { kind: 'list', resource });
      assert.deepEqual(read(linkToNew(resource)), { kind: 'new', resource });
      assert.deepEqual(read(linkTo(reference, 'yaml')), { kind: 'object', reference, tab: 'yaml' });
      assert(isPagePath(linkTo(reference)), resource.kind);
    }
  });

  it('keeps a filter readable', () => {
    assert.equal(
      linkToPage('instances', { q: 'state:failed a&b', open: 'x/y', ns: undefined }),
      '/ui/instances?q=state:failed+a%26b&open=x/y',
    );
  });

  it('treats a malformed URL as a missing page', () => {
    assert.deepEqual(read('/ui/%zz'), { kind: 'page', name: '%zz' });
  });
});

describe('web/model/kinds', () => {
  it('names the group of a kind that may share its plural with another', () => {
    assert.deepEqual([chairs, pods].map(nameForKubectl), ['instances.example.org', 'pods']);
  });
});
