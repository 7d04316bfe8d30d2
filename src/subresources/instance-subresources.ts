import { apiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import type { Member } from '../api/generated/member.ts';
import { instances, members } from '../api/generated/resources.ts';
import { musterGroup } from '../api/meta.ts';
import type {
  StreamedSubresource,
  SubresourceRequest,
} from '../apiserver/subresources/streamed-subresource.ts';
import type { InstanceDriver } from '../hostagent/instance/driver.ts';
import type { EventRecorder } from '../runtime/record-event.ts';
import { forwardRequest, type ServingDeps } from './forward-request.ts';
import type { UsageReader } from './read-usage.ts';
import { refuseSimulated } from './refuse-simulated.ts';
import { serveFiles } from './serve-files.ts';
import { serveLog } from './serve-log.ts';
import { serveRsync, type RsyncDeps } from './serve-rsync.ts';
import { SessionServer } from './serve-session.ts';
import { serveSftp } from './serve-sftp.ts';
import { SessionSlots } from './session-slots.ts';
import { serveInstanceState, serveMemberState } from './serve-state.ts';

/** Omits the rsync route if there is no host. */
type Found = Partial<Pick<RsyncDeps, 'clusterApi' | 'host'>> & { readonly driver: InstanceDriver };

export interface InstanceSubresourcesDeps extends ServingDeps<Found> {
  /** The usage of this host and its instances. */
  readonly usage: UsageReader;
  readonly events: Pick<EventRecorder, 'record'>;
}

type Serve = (asked: SubresourceRequest, driver: InstanceDriver) => Promise<void>;

/** The subresources that reach into an instance. Any member accepts them, and forwards them to the instance's member. */
export function createInstanceSubresources(deps: InstanceSubresourcesDeps): readonly StreamedSubresource[] {
  const capacity = new SessionSlots();
  const sessions = new SessionServer(deps.clock, capacity);
  const subresource =
    (group: string, plural: string) =>
    (name: string, verbs: StreamedSubresource['verbs'], serve: Serve): StreamedSubresource => ({
      group,
      plural,
      name,
      verbs,
      handle: (asked) => serveWhereItIs(asked, serve, deps),
    });
  const ofInstance = subresource(musterGroup, instances.plural);
  const ofPod = subresource('', 'pods');
  const exec = recorded(deps, 'Exec', 'run a command', (asked, driver) => sessions.exec(asked, driver));
  const console = recorded(deps, 'Console', 'use the console', (asked, driver) =>
    sessions.console(asked, driver),
  );
  const ports = recorded(deps, 'PortForward', 'forward ports', (asked, driver) =>
    sessions.ports(asked, driver),
  );
  const files = recorded(
    deps,
    'FileAccess',
    'access files',
    within(capacity, (asked, driver) => {
      refuseSimulated(asked);
      if (asked.query.has('sftp')) return serveSftp(asked, driver, deps.clock);
      if (!asked.query.has('rsync')) return serveFiles(asked, driver);
      const { host, clusterApi } = deps.find() ?? {};
      if (host && clusterApi) return serveRsync(asked, { host, clusterApi, clock: deps.clock });
      throw apiError('BadRequest', 'instances on this member have no disks');
    }),
  );
  const log = within(capacity, (asked, driver) => serveLog(asked, driver, deps.clock));
  const memberState: Serve = (asked) => serveMemberState(asked, deps.usage);
  const state: Serve = (asked) => serveInstanceState(asked, deps.usage);
  return [
    {
      group: musterGroup,
      plural: members.plural,
      name: 'state',
      verbs: ['get'],
      handle: (asked) => serveAt((asked.object as unknown as Member).metadata.name, asked, memberState, deps),
    },
    ofInstance('state', ['get'], state),
    ofInstance('exec', ['create'], exec),
    ofInstance('console', ['create'], console),
    ofInstance('portforward', ['create'], ports),
    ofInstance('log', ['get'], log),
    ofInstance('files', ['get', 'update', 'delete'], files),
    // The Pod subresources that kubectl uses. The API server passes the Instance behind the Pod.
    ofPod('exec', ['create'], exec),
    ofPod('attach', ['create'], console),
    ofPod('portforward', ['create'], ports),
    ofPod('log', ['get'], log),
  ];
}

/** Records an Event that names the user. Commands and paths may contain secrets, so only the audit log has them. */
function recorded({ events }: InstanceSubresourcesDeps, reason: string, action: string, serve: Serve): Serve {
  return (asked, driver) => {
    const instance = asked.object as unknown as Instance; // the Instance was validated when stored
    events.record(instance, 'Normal', reason, `${asked.user.name} asked to ${action}`);
    return serve(asked, driver);
  };
}

function within(capacity: SessionSlots, serve: Serve): Serve {
  return async (asked, driver) => {
    const leave = capacity.enter(asked.object as unknown as Instance); // the Instance was validated when stored
    try {
      await serve(asked, driver);
    } finally {
      leave();
    }
  };
}

async function serveWhereItIs(
  asked: SubresourceRequest,
  serve: Serve,
  deps: InstanceSubresourcesDeps,
): Promise<void> {
  const { metadata, status } = asked.object as unknown as Instance; // the Instance was validated when stored
  if (status?.member !== undefined) return serveAt(status.member, asked, serve, deps);
  const message = `instance ${metadata.name} is not on any member yet: "muster info ${metadata.name}" shows why`;
  throw apiError('Conflict', message);
}

async function serveAt(
  member: string,
  asked: SubresourceRequest,
  serve: Serve,
  { memberName, clock, find }: InstanceSubresourcesDeps,
): Promise<void> {
  const found = find();
  if (found === undefined) {
    const message = `member ${memberName} has just started, and has not loaded its instances yet`;
    throw apiError('ServiceUnavailable', message, { retryAfterSeconds: 1 });
  }
  if (member === memberName) await serve(asked, found.driver);
  else await forwardRequest(asked, member, { ...found, memberName, clock });
}
