import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { nowLowerBound, nowUpperBound, systemClock } from '../../../src/base/clock.ts';
import { checkClock, type CheckClockDeps } from '../../../src/membership/clock/check-clock.ts';
import { openMemberClock } from '../../../src/membership/clock/clock-references.ts';
import { estimateTimeAtStartup, findMajorityOffset } from '../../../src/membership/clock/evaluate-clock.ts';
import { MemberClock } from '../../../src/membership/clock/member-clock.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const startMs = Date.UTC(2_027, 0);
const dayMs = 86_400_000;

function jumpBy(skewMs: number) {
  const host = { ...systemClock, now: () => startMs, monotonicMs: () => 0 };
  const clock = new MemberClock(host, startMs);
  host.now = () => startMs + skewMs;
  const read = () =>
    [nowLowerBound(clock), clock.now(), nowUpperBound(clock)].map((ms) => (ms - startMs) / dayMs);
  return { clock, host, read };
}

describe("a member's clock", () => {
  it('ignores a jump until it is checked, and while the majority contradicts it', () => {
    const { clock, read } = jumpBy(40 * dayMs);
    assert.deepEqual(read(), [0, 0, 0]);
    clock.confirm(startMs, 0);
    clock.leaveUnconfirmed();
    assert.deepEqual([read(), clock.read().trust], [[0, 0, 0], 'outvoted']);
  });

  it('uses the earlier time for deletions and the later time for guarantees, until a clock jump is confirmed', () => {
    for (const days of [40, -40]) {
      const { clock, host, read } = jumpBy(days * dayMs);
      clock.leaveUnconfirmed();
      assert.deepEqual(read(), [Math.min(0, days), days, Math.max(0, days)]);
      clock.confirm(host.now(), 0);
      assert.deepEqual(read(), [days, days, days]);
    }
  });

  it('trusts a synchronized clock after a jump, although the only other member disagrees', async () => {
    for (const [isSynchronized, want] of [
      [false, 'ClockJumped'],
      [true, 'NoMajority'],
    ] as const) {
      const deps = {
        clock: jumpBy(dayMs).clock,
        config: { id: '1' },
        dataDir: { root: '/data' },
        identity: { publicKeySha256: 'own' },
        random: () => 0,
        listPeers: () => [{ id: '2' }],
        clockReferences: {
          askPeer: () => Promise.resolve(startMs),
          isSynchronized: () => Promise.resolve(isSynchronized),
        },
      } as unknown as CheckClockDeps; // the check reads nothing else
      assert.equal((await checkClock(deps, new AbortController().signal)).reason, want);
    }
  });

  it('never goes back to 1970', () => {
    const { clock, read } = jumpBy(-startMs);
    clock.leaveUnconfirmed();
    assert.deepEqual(read(), [0, 0, 0]);
  });

  it("verifies musterd's downtime against the host's uptime, and tolerates a reboot of up to an hour", () => {
    const record = { timeMs: 0, bootId: 'a', uptimeMs: 0 };
    assert.equal(estimateTimeAtStartup(record, { timeMs: dayMs, bootId: 'a', uptimeMs: dayMs }), dayMs);
    assert.equal(estimateTimeAtStartup(record, { timeMs: dayMs, bootId: 'a', uptimeMs: 5 }), 5);
    assert.equal(estimateTimeAtStartup(record, { timeMs: 600_000, bootId: 'b', uptimeMs: 5 }), 600_000);
    assert.equal(estimateTimeAtStartup(record, { timeMs: dayMs, bootId: 'b', uptimeMs: 5 }), 5);
  });

  it('needs a majority of at least two hosts', () => {
    const cases = [[], [dayMs], [0], [0, dayMs], [dayMs, dayMs], [0, dayMs, dayMs]];
    assert.deepEqual(cases.map(findMajorityOffset), [undefined, undefined, 0, 0, dayMs, undefined]);
  });
});

const stamp = 'it only writes a timestamp';
const again = 'the user can log in or ask again';
const pace = 'the time only paces a step that is safe at any time';
const reissued = 'no member runs yet, and one reissues what is not valid';
const pinned = 'only the key of the certificate counts';

/** The files that read the plain time and can delete or sign, with the reason why that time decides nothing irreversible. */
const harmless: Readonly<Record<string, string>> = {
  'apiserver/builtin-controllers/definition.ts': stamp,
  'apiserver/builtin-controllers/update-stored-object.ts': stamp,
  'apiserver/builtin-controllers/session.ts': again,
  'apiserver/subresources/certificate.ts': again,
  'backup/capture/capture-group.ts': stamp,
  'backup/points/reconcile-points.ts': stamp,
  'backup/s3-sign.ts': stamp,
  'controllers/ceph.ts': pace,
  'controllers/healing/standby.ts': pace,
  'controllers/instance-set.ts': pace,
  'daemon/commands/cluster/restore.ts': reissued,
  'daemon/commands/init.ts': reissued,
  'daemon/git/webhook-route.ts': stamp,
  'daemon/run/serve-api.ts': again,
  'hostagent/trash/trash-space-reclaimer.ts': pace,
  'membership/client/find-reachable-member.ts': pinned,
  'membership/client/fetch-token.ts': pinned,
  'membership/client/issue-join-token.ts': again,
  'membership/files/ensure-controller-certificate.ts': reissued,
  'membership/files/write-member.ts': reissued,
  'membership/joining/token-claim.ts': again,
  'membership/links/exchange-token.ts': again,
  'membership/links/link-reconcile-context.ts': pinned,
  'membership/preshared/fetch-join-ticket.ts': pinned,
  'restore/apply/restore-into-existing-objects.ts': stamp,
  'restore/reconcile-restores.ts': stamp,
};

describe('irreversible decisions that read the wall clock', () => {
  it('read `nowLowerBound`, or are listed as harmless', () => {
    const source = path.join(import.meta.dirname, '../../../src');
    const irreversible =
      /[aA]pi\.delete\b|\b(createAuthority|createSelfSignedCertificate|deleteEntries|dropTrashItem|reissueMemberCertificates|sign[A-Z]\w*|withRenewedClientCerts)\(/;
    const found = globSync('**/*.ts', { cwd: source, exclude: ['cli/**'] }).filter((file) => {
      const text = readFileSync(path.join(source, file), 'utf8');
      return irreversible.test(text) && /[cC]lock\.now\(\)/.test(text) && !text.includes('nowLowerBound(');
    });
    assert.deepEqual(found.toSorted(), Object.keys(harmless).toSorted());
  });
});

describe('the stored record of a clock', () => {
  it('is read in its first format', async () => {
    await using directory = await mkdtempDisposable(path.join(tmpdir(), 'muster-clock-'));
    await mkdir(path.join(directory.path, 'records'));
    const stored = '{"bootId":"first","uptimeMs":1000,"timeMs":1767225600000}';
    await writeFile(path.join(directory.path, 'records/clock.json'), stored);
    const clockReferences = { readBoot: () => Promise.resolve({ bootId: 'first', uptimeMs: 6_000 }) };
    const clock = await openMemberClock(
      { root: directory.path },
      new FakeClock(Date.UTC(2_037, 0)),
      clockReferences,
    );
    assert.equal(clock.read().skewMs, Date.UTC(2_037, 0) - 1_767_225_605_000);
  });
});
