import { computed } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';

import { clientAddressOf } from '../../src/api/cluster/client-address.ts';
import { isMemberIn } from '../../src/api/cluster/member-state.ts';
import { isSimulated } from '../../src/api/cluster/simulated.ts';
import { members } from '../../src/api/generated/resources.ts';
import { listObjects, staleSinceMs } from '../api/objects.ts';
import { session, silentSinceMs } from '../api/session.ts';
import { formatTime } from '../model/words.ts';
import { Button } from '../widgets/button.tsx';
import { Dot } from '../widgets/parts.tsx';
import { report } from '../widgets/toasts.tsx';

const notLiveSinceMs = computed(() =>
  Math.min(silentSinceMs.value ?? Infinity, ...staleSinceMs.value.values()),
);

/** Shows whether the page's data is live, and which member serves it. */
export function ConnectionStatus() {
  const { member = '', hasQuorum = true } = session.value ?? {};
  const told = useRef(member);
  useEffect(() => {
    if (told.current !== member)
      report({
        text: `${told.current} is unreachable or has lost quorum. Switched to ${member}.`,
        stays: true,
      });
    told.current = member;
  }, [member]);
  const isLive = notLiveSinceMs.value === Infinity;
  return (
    <span class="pulse" role="status" aria-label="Connection">
      <Dot tone={!isLive ? 'bad' : hasQuorum ? 'good' : 'warn'} />
      {isLive
        ? `${hasQuorum ? 'Live' : 'Read-only'} · ${member}`
        : `Disconnected since ${formatTime(notLiveSinceMs.value)}`}
    </span>
  );
}

export function SimulationBanner() {
  if (!listObjects(members).items.some(isSimulated)) return null;
  return (
    <p class="notice warn banner" role="note">
      This cluster is simulated: its instances run no programs, and their disks and networks are not real.
    </p>
  );
}

/** A banner for problems that affect every view, with a remedy. */
export function Banner() {
  const { member = '', version = '', hasQuorum = true, isForwarded = false } = session.value ?? {};
  const loadedVersion = useRef(version).current;
  const known = listObjects(members).items;
  if (silentSinceMs.value !== undefined) {
    const others = isForwarded
      ? []
      : known.filter((one) => one.metadata.name !== member && isMemberIn(one, 'Online'));
    return (
      <p class="notice bad banner" role="alert">
        {isForwarded ? 'No member is responding, or “muster ui” has exited.' : `${member} is not responding.`}{' '}
        Showing the last known state while reconnecting.
        {others.slice(0, 4).map((other) => (
          <a
            key={other.metadata.name}
            href={`https://${clientAddressOf(other)}${location.pathname}${location.search}`}
          >
            Switch to {other.metadata.name}
          </a>
        ))}
      </p>
    );
  }
  if (!hasQuorum) {
    const voters = known
      .filter(({ status }) => status?.databaseRole === 'voter')
      .map(({ metadata }) => metadata.name);
    return (
      <p class="notice warn banner" role="alert">
        The cluster has no quorum: instances keep running, but changes are blocked until {member} reaches a
        majority of the voters
        {voters.length > 0 && ` (${voters.join(', ')})`}. A leader election takes a few seconds. If the voters
        are permanently lost, follow the disaster recovery guide.
      </p>
    );
  }
  if (version === loadedVersion) return null;
  return (
    <p class="notice busy banner" role="status">
      {member} now runs Muster {version}. <Button label="Reload" onPress={() => location.reload()} />
    </p>
  );
}
