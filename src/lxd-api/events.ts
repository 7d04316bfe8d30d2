import { once } from 'node:events';
import { isApiError } from '../api/api-error.ts';
import { instances } from '../api/generated/resources.ts';
import { createLifecycleReader } from '../lxd/views/lifecycle.ts';
import { pause } from '../runtime/backoff.ts';
import type { Call } from './call.ts';
import { pathOf, widenToAllProjects } from './collection.ts';
import { stringifyWithLxdNames, LxdError } from './reply.ts';
import { acceptWebSocket } from './upgrade.ts';
import { confineError } from '../base/confine-error.ts';

type Send = (type: string, project: string, metadata: object) => void;

/** Nothing is sent for `logging`, because callers may not read the member's log. */
const knownTypes = ['lifecycle', 'logging', 'operation'];
/** A listener is disconnected when this many bytes are waiting to be sent to it. */
const maxBufferedBytes = 8 * 1024 * 1024;
const retryMs = 1_000;

/** A Go client opens this stream before it writes, and hangs if it misses the last event of its operation. */
export async function serveEvents(given: Call): Promise<undefined> {
  const call = widenToAllProjects(given);
  const types = call.query.get('type')?.split(',').filter(Boolean) ?? [];
  const unknown = types.find((type) => !knownTypes.includes(type));
  if (unknown !== undefined) throw new LxdError(400, `"${unknown}" isn't a supported event type`);
  const wants = (type: string): boolean => types.length === 0 || types.includes(type);
  const socket = await acceptWebSocket(call);
  const send: Send = (type, project, metadata) => {
    if (!wants(type) || (call.namespace !== '' && project !== call.namespace)) return;
    const timestamp = new Date(call.clock.now()).toISOString();
    socket.send(
      stringifyWithLxdNames({ type, timestamp, metadata, location: call.server.memberName, project }),
    );
    if (socket.bufferedAmount > maxBufferedBytes) socket.terminate();
  };
  const unsubscribe = call.operations.subscribe(call.caller, ({ project, shown }) =>
    send('operation', project, shown),
  );
  const closed = once(socket, 'close').catch(() => undefined);
  await Promise.all([closed, wants('lifecycle') && followProjects(call, send)]).finally(unsubscribe);
}

async function followProjects(call: Call, send: Send): Promise<void> {
  if ((await followInstances(call, send)) !== 'Forbidden') return;
  const projects = call.listProjects?.() ?? [];
  await Promise.all(projects.map((namespace) => followInstances({ ...call, namespace }, send)));
}

/** Derives lifecycle events from a watch, so that changes by kubectl and by controllers are reported too. */
async function followInstances(
  { clusterApi, clock, namespace, signal }: Call,
  send: Send,
): Promise<'Ended' | 'Forbidden'> {
  const read = createLifecycleReader(clock.now());
  const scope = namespace === '' ? {} : { namespace };
  do {
    try {
      // No object has this name: only the list's version is needed.
      const { resourceVersion } = await clusterApi.list(
        instances,
        { ...scope, fieldSelector: 'metadata.name=-' },
        signal,
      );
      for await (const event of clusterApi.watch(instances, { ...scope, resourceVersion }, signal)) {
        if (event.type === 'BOOKMARK') continue;
        const { name, namespace: project = '' } = event.object.metadata;
        for (const action of confineError(event.object, () => read(event.type, event.object)) ?? [])
          send('lifecycle', project, { action, source: pathOf(['instances', name], project) });
      }
    } catch (error) {
      if (!isApiError(error)) return 'Ended';
      if (error.reason === 'Forbidden') return 'Forbidden';
    }
  } while (await pause(clock, retryMs, signal));
  return 'Ended';
}
