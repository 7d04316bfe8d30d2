import assert from 'node:assert/strict';
import { apiError } from '../../../src/api/api-error.ts';
import { redactPaths } from '../../../src/api/shown-text.ts';
import { redactHostPathsInStatus } from '../../../src/apiserver/http/error-status.ts';
import { parseRequestInfo } from '../../../src/apiserver/http/request-info.ts';

describe('apiserver/http/error-status: host paths', () => {
  const group = 'https://localhost/apis/muster.dev/v1alpha1';
  const cases = [
    ['are hidden in a namespace', '/namespaces/blue/instances/web/files', 'opening <pool a>: denied'],
    [
      'stay if the request names them',
      '/namespaces/blue/instances/web/files?path=/a/b',
      'opening /a/b: denied',
    ],
    ['stay for an object of the cluster', '/members/n1/resources', 'opening /a/b: denied'],
  ] as const;
  for (const [name, path, want] of cases) {
    it(name, () => {
      const url = new URL(group + path);
      const { message } = redactHostPathsInStatus(
        apiError('Conflict', 'opening /a/b: denied').status,
        { url, info: parseRequestInfo('GET', url) },
        (text, _about, own) => redactPaths(text, [{ path: '/a', name: 'pool a' }], own),
      );
      assert.equal(message, want);
    });
  }
});
