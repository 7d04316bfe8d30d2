import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { createServer, request as send } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';

import { findFreePort } from '../../../scripts/lab/find-free-port.ts';
import { root } from '../../../scripts/root.ts';
import { eventually } from '../eventually.ts';
import { minimalEnv } from '../minimal-env.ts';

/** `cut` drops the connection, `full` is MinIO's refusal on a full disk, and `hold` never responds. */
export type Verdict = 'cut' | 'deny' | 'full' | 'hold' | 'pass';

export interface FaultyBucket extends AsyncDisposable {
  readonly place: string;
  readonly variables: Readonly<Record<string, string>>;
  /** Gets each request as "METHOD PATH". */
  decide: (request: string) => Verdict;
}

/** MinIO with one bucket, behind a proxy at `address`. */
export async function startFaultyBucket(directory: string, address: string): Promise<FaultyBucket> {
  const program = path.join(root, 'build/bin/minio');
  if (!existsSync(program))
    throw new Error(`${program} is missing: put micromamba on the PATH, and run "sh scripts/setup full"`);
  await using stack = new AsyncDisposableStack();
  const user = 'backups';
  const password = 'not-much-of-a-secret';
  const port = await findFreePort();
  await mkdir(path.join(directory, 'backups'), { recursive: true });
  const env = {
    ...minimalEnv,
    HOME: directory,
    MINIO_ROOT_USER: user,
    MINIO_ROOT_PASSWORD: password,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
  };
  const words = [
    '--pdeathsig',
    'KILL',
    program,
    'server',
    '--quiet',
    `--address=127.0.0.1:${port}`,
    directory,
  ];
  const minio = spawn('setpriv', words, { env, stdio: 'ignore' });
  stack.defer(async () => {
    if (minio.kill('SIGKILL')) await once(minio, 'exit');
  });
  await eventually('MinIO', 60_000, async () => {
    if (!(await fetch(`http://127.0.0.1:${port}/minio/health/cluster`)).ok) throw new Error('not ready');
  });
  const proxy = createServer((request, response) => {
    const { method, url, headers } = request;
    const verdict = bucket.decide(`${method ?? ''} ${url ?? ''}`);
    if (verdict === 'cut') request.once('readable', () => request.socket.destroy());
    if (verdict === 'full')
      request
        .resume()
        .once('end', () =>
          response
            .writeHead(507)
            .end('<Error><Code>XMinioStorageFull</Code><Message>Storage is full.</Message></Error>'),
        );
    if (verdict === 'deny') response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>');
    if (verdict !== 'pass') return;
    const passed = send({ host: '127.0.0.1', port, method, path: url, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
    });
    response.once('close', () => passed.destroy());
    request.pipe(passed.on('error', () => response.destroy()));
  });
  await once(proxy.listen(0, address), 'listening');
  stack.defer(() => proxy.close().closeAllConnections());
  const held = stack.move();
  const bucket: FaultyBucket = {
    place: `http://${address}:${(proxy.address() as AddressInfo).port}/backups/rome`,
    variables: { AWS_ACCESS_KEY_ID: user, AWS_SECRET_ACCESS_KEY: password },
    decide: () => 'pass',
    [Symbol.asyncDispose]: () => held.disposeAsync(),
  };
  return bucket;
}
