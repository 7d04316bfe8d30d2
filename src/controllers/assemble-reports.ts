import { isApiError } from '../api/api-error.ts';
import { images, networkForwards, networks, networkZones, storagePools } from '../api/generated/resources.ts';
import {
  hashReportInputs,
  withMemberStatusEntries,
  type MemberReport,
  type ObjectWithMemberReports,
} from '../api/member-report.ts';
import { agentComponent } from '../api/names.ts';
import { formatKey, type ObjectName, type Resource } from '../api/resource.ts';
import type { Clock } from '../base/clock.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { commit } from '../runtime/commit.ts';

export interface ReportAssemblerDeps {
  readonly clusterApi: Pick<ClusterApi, 'get' | 'mergePatch'>;
  readonly countMembers: () => number;
  readonly clock: Clock;
}

interface Batch {
  /** Each member's latest report. */
  readonly reports: Map<string, MemberReport>;
  lastArrivalMs: number;
}

const resources: readonly Resource<ObjectWithMemberReports>[] = [
  images,
  networkForwards,
  networks,
  networkZones,
  storagePools,
];
// A batch is written when no report has arrived for `quietMs`, or at the latest after `limitMs`. Both are per member, so the
// number of writes for one change does not grow with the cluster, and a small cluster hardly waits.
const perMember = { quietMs: 8, limitMs: 40 };
const maxAttempts = 5;

/**
 * Returns the leader's handler for `MemberReport`s. If each member wrote its own entry, one change would cause a write per
 * member, each with all entries and each sent to all members. The handler resolves with true once the entry is written, and
 * with false if the object has changed since the member read it.
 */
export function createReportAssembler(
  deps: ReportAssemblerDeps,
  signal: AbortSignal,
): (member: string, report: unknown) => Promise<boolean> {
  const { clock, countMembers } = deps;
  const open = new Map<
    string,
    { readonly batch: Batch; readonly written: Promise<ReadonlySet<MemberReport>> }
  >();

  async function gather(batch: Batch): Promise<void> {
    const others = countMembers() - 1;
    const latestMs = clock.monotonicMs() + others * perMember.limitMs;
    const leftMs = (): number =>
      Math.min(latestMs, batch.lastArrivalMs + others * perMember.quietMs) - clock.monotonicMs();
    while (batch.reports.size <= others && leftMs() > 0) await clock.sleep(Math.ceil(leftMs()), signal);
  }

  return async (member, sent) => {
    const report = sent as MemberReport; // from an authenticated member, and the API validates the entry
    const resource = resources.find(({ plural }) => plural === report.plural);
    if (resource === undefined) throw new Error(`members do not report on ${report.plural}`);
    const { name, namespace } = report;
    const place = namespace === undefined ? { name } : { name, namespace };
    const key = `${resource.plural} ${formatKey(place)}`;
    let pending = open.get(key);
    if (pending === undefined) {
      const batch: Batch = { reports: new Map(), lastArrivalMs: clock.monotonicMs() };
      const written = gather(batch)
        .finally(() => open.delete(key))
        .then(() => write(deps, resource, place, batch, signal));
      pending = { batch, written };
      open.set(key, pending);
    }
    pending.batch.reports.set(member, report);
    pending.batch.lastArrivalMs = clock.monotonicMs();
    return (await pending.written).has(report);
  };
}

/** Writes the reports that are still current, and returns them. */
async function write(
  { clusterApi }: ReportAssemblerDeps,
  resource: Resource<ObjectWithMemberReports>,
  place: ObjectName,
  { reports }: Batch,
  signal: AbortSignal,
): Promise<ReadonlySet<MemberReport>> {
  for (let attempt = 1; ; attempt += 1) {
    const stored = await clusterApi.get(resource, place, signal);
    const current = [...reports].filter(
      ([member, { basis }]) => stored && basis === hashReportInputs(stored, member),
    );
    if (stored === undefined || current.length === 0) return new Set();
    const draft = withMemberStatusEntries(
      stored,
      new Map(current.map(([member, { entry }]) => [member, entry])),
    );
    try {
      await commit(clusterApi, { resource, stored, draft, fieldManager: agentComponent }, signal);
      return new Set(current.map(([, report]) => report));
    } catch (error) {
      if (!isApiError(error, 'Conflict') || attempt === maxAttempts) throw error;
    }
  }
}
