import assert from 'node:assert/strict';
import { hasPath, redactPaths, isSameMessage, type RedactedLocation } from '../../../src/api/shown-text.ts';

const places: readonly RedactedLocation[] = [
  {
    path: '/var/lib/muster',
    name: 'data directory',
    keep: (below) => (below.startsWith('/import/') ? below : ''),
  },
  { path: '/var/lib/muster/pools/local', name: 'pool local' },
  { path: 'nas:/export', name: 'pool nfs' },
  { path: 's3://bucket/nightly', name: 'backup destination' },
  { path: '/', name: 'installation' },
];

describe('api/shown-text', () => {
  const cases = [
    ['limiting /var/lib/muster/pools/local/instances/a: no quotas', 'limiting <pool local>: no quotas'],
    ["open '/var/lib/muster/pools/local/instances/a/rootfs/etc/x'", "open '<disk>/etc/x'"],
    ['copy it to /var/lib/muster/import/blue/a.tar.', 'copy it to <data directory>/import/blue/a.tar.'],
    [
      '--home=/var/lib/muster/machines/a (unix:/var/lib/muster/a.sock)',
      '--home=<data directory> (unix:<data directory>)',
    ],
    ['nas:/export/a and s3://bucket/nightly/1 fail', '<pool nfs> and <backup destination> fail'],
    ['/var/lib/muster:/var/lib/muster/a', '<data directory>'],
    ['blue/web has no /sbin/init in /var/lib/muster2', 'blue/web has no /sbin/init in /var/lib/muster2'],
  ] as const;
  for (const [message, want] of cases) {
    it(`shows ${want}`, () => {
      assert(hasPath(message));
      assert.equal(redactPaths(message, places), want);
      assert.equal(redactPaths(want, places), want);
      assert(isSameMessage(want, message));
    });
  }

  it("does not redact a host path that appears in the user's own input", () => {
    const message = 'opening /var/lib/muster/share: denied';
    assert.equal(redactPaths(message, places, '{"source":"/var/lib/muster/share"}'), message);
  });

  it('distinguishes a changed message from the stored, redacted message', () => {
    const stored = 'opening <pool a>: denied';
    const messages = [
      'opening /a: denied',
      'opening /a: full',
      'opening /a and /b: denied',
      'closing /a: denied',
      undefined,
    ];
    assert.deepEqual(
      messages.map((message) => isSameMessage(stored, message)),
      [true, false, false, false, false],
    );
    assert(isSameMessage('a b', 'a\nb'));
  });
});
