import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { apiError } from '../../../src/api/api-error.ts';
import { formatError } from '../../../src/cli/shared/format-error.ts';

function invalid(...causes: readonly (readonly [field: string, message: string])[]): Error {
  const details = {
    kind: 'Instance',
    name: 'web',
    causes: causes.map(([field, message]) => ({ reason: '', field, message })),
  };
  return apiError('Invalid', 'as Kubernetes says it', details);
}

describe('cli: a user-facing error message', () => {
  const taken = { kind: 'storagepools', name: 'fast' };
  const cases: readonly (readonly [Error, string])[] = [
    [apiError('AlreadyExists', 'it is there', taken), 'StoragePool "fast" already exists'],
    [
      apiError('AlreadyExists', 'object is being deleted: it is there', taken),
      'StoragePool "fast" already exists, and is being deleted',
    ],
    [apiError('AlreadyExists', 'it is there', { kind: 'widgets' }), 'it is there'],
    [apiError('Invalid', 'without causes'), 'without causes'],
    [
      invalid(['spec.size', 'Invalid value: "string": give it a unit']),
      'Instance "web" is invalid: spec.size: give it a unit',
    ],
    [
      invalid(['spec.devices.http.proxy.listen', `Invalid value: "80": should match '^tcp'`]),
      'Instance "web" is invalid: spec.devices.http.proxy.listen: write tcp:ADDRESS:PORT, udp:ADDRESS:PORT or unix:PATH, as in tcp:0.0.0.0:80',
    ],
    [
      invalid(['metadata.name', 'a lowercase RFC 1123 subdomain must consist of']),
      'Instance "web" is invalid: its name must consist of lower-case letters, digits, dashes and dots, with a letter or digit first and last',
    ],
    [
      new Error('importing', {
        cause: invalid(
          ['spec.a', `Invalid value: "8": spec.a in body should match '^x$'`],
          ['spec.b', 'Required value'],
        ),
      }),
      `importing: Instance "web" is invalid:\n  spec.a: Invalid value: "8": should match '^x$'\n  spec.b: Required value`,
    ],
  ];
  for (const [error, want] of cases)
    it(want.replaceAll('\n', ''), () => assert.equal(formatError(error), want));

  it('names a file that is missing, and no system call', () => {
    assert.throws(
      () => statSync('/proc/muster'),
      (error) => formatError(error) === '/proc/muster: no such file or directory',
    );
  });
});
