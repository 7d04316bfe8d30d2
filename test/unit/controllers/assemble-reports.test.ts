import assert from 'node:assert/strict';
import { apiError } from '../../../src/api/api-error.ts';
import { networkForwards, networks } from '../../../src/api/generated/resources.ts';
import type { Network } from '../../../src/api/generated/network.ts';
import { hashReportInputs, type ObjectWithMemberReports } from '../../../src/api/member-report.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import {
  createReportAssembler,
  type ReportAssemblerDeps,
} from '../../../src/controllers/assemble-reports.ts';
import type { AgentTools } from '../../../src/hostagent/shared/agent-tools.ts';
import { reportMemberStatusEntry } from '../../../src/hostagent/shared/report-member-status-entry.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const network: Network = {
  apiVersion: networks.apiVersion,
  kind: 'Network',
  metadata: { name: 'lan', uid: 'u', generation: 1, resourceVersion: '1' },
  spec: { type: 'bridge' },
  status: { members: [{ name: 'old', state: 'Created' }] },
};
const created = { state: 'Created' };

function start<T extends ObjectWithMemberReports>(count: number, first: T) {
  const clock = new FakeClock();
  const world = { stored: first, writes: 0, conflicts: 0 };
  const clusterApi = {
    get: () => Promise.resolve(world.stored),
    mergePatch(_resource: unknown, _name: unknown, { status }: ObjectWithMemberReports) {
      world.conflicts -= 1;
      if (world.conflicts >= 0) return Promise.reject(apiError('Conflict', 'changed'));
      world.writes += 1;
      world.stored = { ...world.stored, status: { ...world.stored.status, ...status } };
      return Promise.resolve(world.stored);
    },
  };
  const take = createReportAssembler(
    { clock, clusterApi, countMembers: () => count } as ReportAssemblerDeps,
    neverAborted,
  );
  const toolsOf = (memberName: string, sendReport = (report: unknown) => take(memberName, report)) =>
    ({ memberName, clock, clusterApi, logger: silentLogger, sendReport }) as unknown as AgentTools;
  const report = (member: string, entry: object | undefined) =>
    reportMemberStatusEntry(toolsOf(member), networks, network, entry, neverAborted);
  return { clock, world, take, report, toolsOf };
}

const namesIn = ({ status }: Network) => status?.members?.map(({ name }) => name);

describe('controllers/assemble-reports', () => {
  it('writes the status entries of fifty members in one write, sorted, and keeps existing entries', async () => {
    const { clock, world, report } = start(50, network);
    const names = Array.from({ length: 49 }, (_, index) => `m${99 - index}`);
    const reports = [];
    for (const name of names) {
      reports.push(report(name, created));
      await clock.advance(20);
    }
    await clock.advance(500);
    await Promise.all(reports);
    assert.equal(world.writes, 1);
    assert.deepEqual(namesIn(world.stored), [...names.toSorted(), 'old']);
  });

  it('writes without a batching delay in a single-member cluster, and removes a status entry', async () => {
    const { world, report } = start(1, network);
    await report('old', undefined);
    assert.deepEqual(namesIn(world.stored), []);
  });

  it("does not let a member write another member's entry", async () => {
    const { world, report } = start(1, network);
    await report('m1', { name: 'old', state: 'Errored' });
    assert.deepEqual(world.stored.status?.members, [
      { name: 'm1', state: 'Errored' },
      { name: 'old', state: 'Created' },
    ]);
  });

  const { metadata } = network;
  const changes: Record<string, Partial<Network>> = {
    'was created again': { metadata: { ...metadata, uid: 'other' } },
    'has another spec': { metadata: { ...metadata, generation: 2 } },
    'is being deleted': { metadata: { ...metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } },
    'has another subnet': { status: { ...network.status, ipv4Address: '10.0.0.1/24' } },
    "has lost the member's entry": { status: {} },
  };
  for (const [what, change] of Object.entries(changes)) {
    it(`refuses a report on an object that ${what}`, async () => {
      const { world, report } = start(1, { ...network, ...change });
      await assert.rejects(report('old', { state: 'Errored' }), /Network lan has changed/);
      assert.equal(world.writes, 0);
    });
  }

  it("writes again after a conflict with a controller's write", async () => {
    const { world, report } = start(1, network);
    world.conflicts = 2;
    await report('m1', created);
    assert.deepEqual(namesIn(world.stored), ['m1', 'old']);
  });

  it('leaves the write to the member if the leader takes no reports', async () => {
    const { world, toolsOf } = start(3, network);
    const tools = toolsOf('m1', () => Promise.reject(new Error('unknown request')));
    await reportMemberStatusEntry(tools, networks, network, created, neverAborted);
    assert.deepEqual(namesIn(world.stored), ['m1', 'old']);
  });

  it("merges the acknowledgements of a forward, and refuses a kind that members don't report on", async () => {
    const forward = { apiVersion: networks.apiVersion, kind: 'NetworkForward', metadata, status: {} };
    const { clock, world, take } = start(3, forward);
    const report = {
      plural: networkForwards.plural,
      name: 'lan',
      basis: hashReportInputs(forward, ''),
      entry: 7,
    };
    const taken = Promise.all([take('m1', report), take('m2', report)]);
    await clock.advance(100);
    assert.deepEqual(await taken, [true, true]);
    assert.deepEqual([world.writes, world.stored.status], [1, { acknowledged: { m1: 7, m2: 7 } }]);
    await assert.rejects(take('m1', { ...report, plural: 'instances' }), /do not report on instances/);
  });
});
