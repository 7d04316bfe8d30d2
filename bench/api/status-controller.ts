// The process of kube-apiserver's controller: it writes one status for each new Instance, and does nothing else.
import type { Instance } from '../../src/api/generated/instance.ts';
import { FairQueue } from '../../src/base/fair-queue.ts';
import { Http2Session, type TlsTarget } from '../store/http2-session.ts';
import { createdPath, send } from './instance-load.ts';
import { watchCreated } from './watch-created.ts';

/** As many as Muster's instance controller has. */
const workers = 64;

function writeStatus(session: Http2Session, { metadata }: Instance): Promise<void> {
  const { name, generation: observedGeneration, resourceVersion } = metadata;
  const ready = {
    type: 'Ready',
    status: 'False',
    reason: 'ImageNotFound',
    message: 'image "none" does not exist',
    lastTransitionTime: new Date().toISOString().replace(/\.\d+/, ''),
    observedGeneration,
  };
  const patch = { metadata: { resourceVersion }, status: { observedGeneration, conditions: [ready] } };
  const path = `${createdPath}/${name}/status`;
  return send(session, ['PATCH', path, patch, 'application/merge-patch+json'], [200]);
}

/** A failed write or watch ends the process, because the figure would be wrong. */
function control(at: TlsTarget): Promise<void> {
  const session = new Http2Session(at);
  const queue = new FairQueue({ workers });
  process.send?.('started');
  return watchCreated(at, (instance) => {
    if (instance.status?.conditions !== undefined) return;
    queue.enqueue('', (worker) => void writeStatus(session, instance).then(() => worker[Symbol.dispose]()));
  });
}

process.once('message', (at: TlsTarget) => void control(at));
process.once('disconnect', () => process.exit());
