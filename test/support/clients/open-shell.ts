import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import type { ApiEndpoint } from '../../../src/runtime/api-connection.ts';
import { execInInstance } from '../../../src/runtime/exec-in-instance.ts';

export interface OpenShell {
  /** Answers what the instance sends back. */
  echo(text: string): Promise<string>;
  /** Rejects when the connection is lost. */
  readonly ended: Promise<number>;
  close(): void;
}

/** A `cat` in an instance of the default namespace, over one connection that stays. */
export async function openShell(endpoint: ApiEndpoint, instance: string): Promise<OpenShell> {
  const stdin = new PassThrough();
  const stdout = new PassThrough();
  const path = `/apis/muster.dev/v1alpha1/namespaces/default/instances/${instance}/exec?command=cat&stdin=true&stdout=true`;
  const { ended } = await execInInstance(endpoint, path, { stdin, stdout, stderr: stdout });
  return {
    ended,
    async echo(text) {
      stdin.write(text);
      return String(await once(stdout, 'data', { signal: AbortSignal.timeout(20_000) }));
    },
    close: () => void stdin.end(),
  };
}
