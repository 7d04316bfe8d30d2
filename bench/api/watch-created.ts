import { createInterface } from 'node:readline';

import type { Instance } from '../../src/api/generated/instance.ts';
import { Http2Session, type TlsTarget } from '../store/http2-session.ts';
import { createdPath } from './instance-load.ts';

/** Calls back for each version of the Instances that the load creates, until the signal aborts. */
export async function watchCreated(
  at: TlsTarget,
  onVersion: (instance: Instance) => void,
  signal?: AbortSignal,
): Promise<void> {
  using stack = new DisposableStack();
  const session = stack.adopt(new Http2Session(at), (one) => one.close());
  // kube-apiserver 1.34 on etcd 3.4 cannot start a watch at the latest revision of an idle resource.
  let version = '0';
  // kube-apiserver ends a watch that falls behind. Like any informer, this one resumes it.
  while (signal?.aborted !== true) {
    const input = session.open(
      { ':path': `${createdPath}?watch=true&resourceVersion=${version}` },
      undefined,
    );
    for await (const line of createInterface({ input, ...(signal && { signal }) })) {
      const { type, object } = JSON.parse(line) as { type?: string; object: Instance }; // what a watch sends
      if (type !== 'ADDED' && type !== 'MODIFIED') throw new Error(`the watch failed: ${line}`);
      version = object.metadata.resourceVersion ?? version;
      onVersion(object);
    }
  }
}
