import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { minimalEnv } from '../minimal-env.ts';

/** By name: a text, an object to be written as JSON, or undefined to remove it. */
export type GitFiles = Readonly<Record<string, Buffer | object | string | undefined>>;

export interface TestRepository {
  readonly url: string;
  readonly directory: string;
  git(args: readonly string[], input?: string): Promise<string>;
  /** Answers its id. `flags` stand before the word "commit". */
  commit(files: GitFiles, subject?: string, flags?: readonly string[]): Promise<string>;
}

/** git's own `http-backend` behind a web server. */
export interface GitServer extends AsyncDisposable {
  readonly url: string;
  readonly root: string;
  /** The paths that were asked for. */
  readonly requests: string[];
  /** Goes first; true where it has answered, or means never to. */
  intercept: ((request: IncomingMessage, response: ServerResponse) => boolean) | undefined;
  create(name: string, flags?: readonly string[]): Promise<TestRepository>;
}

export async function startGitServer(
  options: { readonly host?: string; readonly tls?: { readonly cert: string; readonly key: string } } = {},
): Promise<GitServer> {
  const { host = '127.0.0.1', tls } = options;
  const root = await mkdtemp(path.join(tmpdir(), 'muster-git-'));
  const server = (tls === undefined ? createServer() : createTlsServer(tls)).listen(0, host);
  await once(server, 'listening');
  const url = `${tls === undefined ? 'http' : 'https'}://${host}:${(server.address() as AddressInfo).port}/`; // it listens on TCP
  const self: GitServer = {
    url,
    root,
    requests: [],
    intercept: undefined,
    create: (name, flags = []) => createRepository(root, url, name, flags),
    async [Symbol.asyncDispose]() {
      server.close();
      server.closeAllConnections();
      await rm(root, { recursive: true, force: true });
    },
  };
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    self.requests.push(request.url ?? '');
    if (self.intercept?.(request, response) !== true) void runBackend(root, request, response);
  });
  return self;
}

async function runBackend(root: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { pathname, search } = new URL(request.url ?? '', 'http://git');
  const { 'content-type': type, 'content-encoding': encoding, 'git-protocol': protocol } = request.headers;
  const env = {
    ...minimalEnv,
    GIT_PROJECT_ROOT: root,
    GIT_HTTP_EXPORT_ALL: '1',
    PATH_INFO: pathname,
    QUERY_STRING: search.slice(1),
    REQUEST_METHOD: request.method,
    CONTENT_TYPE: type,
    HTTP_CONTENT_ENCODING: encoding,
    GIT_PROTOCOL: protocol?.toString(),
  };
  const backend = spawn('git', ['http-backend'], { env, stdio: ['pipe', 'pipe', 'ignore'] });
  request.pipe(backend.stdin).on('error', () => undefined); // it need not read what it refuses
  const answer = await buffer(backend.stdout);
  const end = answer.indexOf('\r\n\r\n');
  const { Status: status = '200', ...headers } = Object.fromEntries(
    [
      ...answer
        .subarray(0, end)
        .toString()
        .matchAll(/^(.+?): (.*)$/gm),
    ].map(([, name = '', value = '']) => [name, value]),
  );
  response.writeHead(Number.parseInt(status), headers).end(answer.subarray(end + 4));
}

async function createRepository(
  root: string,
  url: string,
  name: string,
  flags: readonly string[],
): Promise<TestRepository> {
  const directory = path.join(root, name);
  const env = { ...minimalEnv, HOME: root };
  const person = ['-c', 'user.name=Ann', '-c', 'user.email=ann@example.com'];
  const git: TestRepository['git'] = async (args, input = '') =>
    (await runCommand('git', ['-C', directory, ...person, ...args], { env, input })).trim();
  await mkdir(directory, { recursive: true });
  await git(['init', '--initial-branch=main', ...flags]);
  return {
    url: url + name,
    directory,
    git,
    async commit(files, subject = 'Change it', before = []) {
      for (const [file, content] of Object.entries(files)) {
        const full = path.join(directory, file);
        await mkdir(path.dirname(full), { recursive: true });
        if (content === undefined) await rm(full, { recursive: true });
        else
          await writeFile(
            full,
            typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content),
          );
      }
      await git(['add', '--all']);
      await git([...before, 'commit', '--allow-empty', '-m', subject]);
      return git(['rev-parse', 'HEAD']);
    },
  };
}
