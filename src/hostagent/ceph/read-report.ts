import type { CephClusterStatusReport } from '../../api/generated/ceph-cluster.ts';
import { compareText } from '../../base/compare-text.ts';
import { runCephCommandJson, type CephTools } from './ceph-tools.ts';

export interface OsdMap {
  /** Ceph's flags, separated by commas. */
  readonly flags?: string;
  readonly osds: readonly (Readonly<Record<'in' | 'osd' | 'up_from' | 'up', number>> & {
    readonly uuid: string;
  })[];
  readonly pools: readonly (Readonly<Record<'crush_rule' | 'size' | 'type', number>> & {
    readonly pool_name: string;
  })[];
}

interface HealthCheck {
  readonly muted?: boolean;
  readonly summary: { readonly message: string };
  readonly detail?: readonly { readonly message: string }[];
}

/** The fields used from `ceph report`, which returns all maps at once. */
export interface CephState {
  readonly health: {
    readonly checks: Readonly<Record<string, HealthCheck>>;
  };
  readonly monmap: { readonly mons: readonly { readonly name: string; readonly rank: number }[] };
  readonly quorum: readonly number[];
  readonly osdmap: OsdMap;
  readonly crushmap: { readonly rules: readonly { readonly rule_id: number; readonly rule_name: string }[] };
  readonly fsmap: {
    readonly filesystems: readonly {
      readonly mdsmap: {
        readonly fs_name: string;
        readonly info: Readonly<Record<string, { readonly state: string }>>;
      };
    }[];
  };
  readonly pool_sum: {
    readonly stat_sum: Readonly<Record<'num_objects_degraded' | 'num_objects_misplaced', number>>;
  };
  readonly num_pg_by_state: readonly { readonly state: string; readonly num: number }[];
}

export const fileSystemName = 'muster';

/** A placement group that is created, split or merged passes through these states in seconds. Ceph warns if one gets stuck. */
const passingStates = new Set(['unknown', 'creating', 'peering', 'activating', 'premerge']);

export function readState(tools: CephTools, signal: AbortSignal): Promise<CephState> {
  return runCephCommandJson(tools, ['report'], signal);
}

export function summarizeCephState(state: CephState) {
  const { health, monmap, quorum, osdmap, fsmap } = state;
  const counts = state.pool_sum.stat_sum;
  const namesOf = (some: typeof monmap.mons): string[] => some.map(({ name }) => name).toSorted(compareText);
  const servers = fsmap.filesystems.find(({ mdsmap }) => mdsmap.fs_name === fileSystemName)?.mdsmap.info;
  return {
    monitors: namesOf(monmap.mons),
    quorum: namesOf(monmap.mons.filter(({ rank }) => quorum.includes(rank))),
    data: evaluateData(state),
    misplaced: counts.num_objects_degraded + counts.num_objects_misplaced,
    fileSystem: servers && Object.values(servers).some((server) => server.state === 'up:active'),
    warnings: Object.values(health.checks).flatMap(({ muted, summary }) =>
      muted === true ? [] : [summary.message],
    ),
    osds: osdmap.osds.map(({ osd, uuid, up, up_from: upFrom }) => ({
      id: osd,
      uid: uuid,
      state: up === 1 ? 'Up' : upFrom === 0 ? 'New' : 'Down',
    })),
  } satisfies Omit<CephClusterStatusReport, 'by'>;
}

/** Whether Ceph is healthy enough for one daemon to restart. */
export function isSafeToRestartDaemon(state: CephState): boolean {
  const isMissed = state.osdmap.osds.some((osd) => osd.in === 1 && osd.up === 0);
  return !isMissed && state.quorum.length === state.monmap.mons.length && evaluateData(state) === 'Clean';
}

function evaluateData({ health, num_pg_by_state: groups }: CephState): 'Clean' | 'Inactive' | 'Moving' {
  const all = groups.filter(({ num }) => num > 0).map(({ state }) => state.split('+'));
  const idle = all.filter((words) => !words.includes('active') || words.includes('stale'));
  const isPassing = (words: readonly string[]): boolean =>
    !words.includes('stale') && words.some((word) => passingStates.has(word));
  if (idle.length > 0)
    return idle.every(isPassing) && !('PG_AVAILABILITY' in health.checks) ? 'Moving' : 'Inactive';
  return all.every((words) => words.includes('clean')) ? 'Clean' : 'Moving';
}
