import type { CephCluster } from '../../api/generated/ceph-cluster.ts';
import { compareText } from '../../base/compare-text.ts';
import type { Draft } from '../draft.ts';
import { isOnline } from '../member/availability.ts';
import { settled, type Step } from '../step.ts';
import type { CephDeps } from './ceph-view.ts';

/** The upgrade order that Ceph requires. */
const order = ['mon', 'mgr', 'osd', 'mds'];

/** Selects one outdated daemon to restart. Its member checks whether Ceph can spare the daemon at that moment. */
export const rollingRestartStep: Step<Draft<CephCluster>, CephDeps> = {
  run({ status }, { listMembers }) {
    const parts = listMembers()
      .filter(isOnline)
      .flatMap((member) => member.status?.ceph ?? []);
    const daemons = parts.flatMap((part) => part.daemons ?? []);
    // A host that is being updated may reboot at any moment.
    const isHeld = listMembers().some(({ spec }) => spec.update !== undefined);
    const outdated = daemons.filter(({ state }) => state === 'Outdated' && !isHeld).map(({ name }) => name);
    if (outdated.includes(status.restart ?? '')) return settled;
    const isCalm = daemons.every(({ state }) => state === 'Running' || state === 'Outdated');
    // An OSD of the next release must not start before the last monitor has its packages.
    const versions = new Set(
      parts.filter((part) => part.daemons !== undefined).map(({ version }) => version),
    );
    const rank = (name: string): number => order.indexOf(name.slice(0, name.indexOf('.')));
    const [next] = outdated.toSorted((a, b) => rank(a) - rank(b) || compareText(a, b));
    status.restart = isCalm && versions.size === 1 ? next : undefined;
    return settled;
  },
};
