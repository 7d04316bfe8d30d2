import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { connect } from 'node:tls';
import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import type { LabMember } from '../../../scripts/lab/spec.ts';
import { acmeHooksDirectory } from '../../../src/api/cluster/acme.ts';
import { createAuthority, signMemberCertificate } from '../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem, publicKeyPemOf } from '../../../src/membership/pki/keys.ts';
import { sendStreamingRequest } from '../../../src/runtime/send-streaming-request.ts';
import { text } from 'node:stream/consumers';
import { eventually } from '../eventually.ts';
import { minimalEnv } from '../minimal-env.ts';

/** Let's Encrypt's CA for tests, with a name server of its own. */
export interface Pebble extends AsyncDisposable {
  /** For `spec.acme`. */
  readonly settings: {
    readonly directoryURL: string;
    readonly caBundle: string;
    readonly agreeToTerms: true;
  };
  /** Whether the member shows a certificate for the name that leads to Pebble's root; its fingerprint, or the refusal. */
  fingerprintAt(member: LabMember, servername: string): Promise<string>;
  readonly rootPem: string;
  resolve(domain: string, to: LabMember): Promise<void>;
  /** Writes a hook that makes the records, and notes its arguments in the file that is answered. */
  installHook(member: LabMember, name: string): Promise<string>;
}

export interface PebbleOptions {
  /** In whose network namespace it runs. It outlives that member's musterd. */
  readonly host: LabMember;
  readonly directory: string;
  readonly validitySeconds: number;
}

export async function startPebble({ host, directory, validitySeconds }: PebbleOptions): Promise<Pebble> {
  await using started = new AsyncDisposableStack();
  const { ipAddress: ip } = host;
  const { caPem, ...tls } = await createServerCertificate(ip);
  const file = (name: string): string => path.join(directory, `pebble.${name}`);
  const pebble = {
    listenAddress: `${ip}:14000`,
    managementListenAddress: `${ip}:15000`,
    httpPort: 80,
    tlsPort: 443,
    certificate: file('crt'),
    privateKey: file('key'),
    certificateValidityPeriod: validitySeconds,
    profiles: {
      default: { description: 'where it has profiles, they say how long', validityPeriod: validitySeconds },
    },
  };
  await writeFile(file('crt'), tls.cert);
  await writeFile(file('key'), tls.key);
  await writeFile(file('json'), JSON.stringify({ pebble }));
  const noChallenges = ['-http01=', '-https01=', '-tlsalpn01=', '-defaultIPv6='];
  started.adopt(
    start(host, ['pebble-challtestsrv', ...noChallenges, `-dns01=${ip}:8053`, `-management=${ip}:8055`]),
    stop,
  );
  started.adopt(start(host, ['pebble', '-config', file('json'), '-dnsserver', `${ip}:8053`]), stop);
  const rootPem = await eventually('Pebble', 30_000, async () =>
    text(
      await sendStreamingRequest(
        { server: `https://${ip}:15000`, caPem },
        { method: 'GET', path: '/roots/0' },
        AbortSignal.timeout(5_000),
      ),
    ),
  );
  const post = (what: string): string[] => [
    'busybox',
    'wget',
    '-Y',
    'off',
    '-q',
    '-O-',
    `http://${ip}:8055/${what}`,
    '--post-data',
  ];
  const running = started.move();
  return {
    rootPem,
    settings: { directoryURL: `https://${ip}:14000/dir`, caBundle: caPem, agreeToTerms: true },
    fingerprintAt: (member, servername) => fetchFingerprint(member, servername, rootPem),
    async resolve(domain, to) {
      const [program = '', ...args] = post('add-a');
      await eventually('name server', 10_000, () =>
        runCommand(program, [...args, JSON.stringify({ host: domain, addresses: [to.ipAddress] })]),
      );
    },
    async installHook({ dataDirectory }, name) {
      const lines = [
        `#!/bin/sh\necho "$1 $2" >>${file('calls')}`,
        'what=set-txt; [ "$1" = present ] || what=clear-txt',
        `exec ${post('$what').join(' ')} "{\\"host\\": \\"$2\\", \\"value\\": \\"$3\\"}"\n`,
      ];
      await mkdir(path.join(dataDirectory, acmeHooksDirectory), { recursive: true, mode: 0o700 });
      await writeFile(path.join(dataDirectory, acmeHooksDirectory, name), lines.join('\n'), { mode: 0o700 });
      return file('calls');
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}

/** Rejects unless `ca` vouches for that name. */
export async function fetchFingerprint(
  { ipAddress: host }: LabMember,
  servername: string,
  ca: string,
): Promise<string> {
  const socket = connect({ host, port: 8443, servername, ca });
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(10_000) });
    return socket.getPeerCertificate().fingerprint256;
  } finally {
    socket.destroy();
  }
}

export async function createServerCertificate(ip: string) {
  const keyPem = createPrivateKeyPem();
  const key = createPrivateKeyPem();
  const caPem = await createAuthority('pebble', keyPem, Date.now());
  const request = { name: 'pebble', hosts: [ip], publicKeyPem: publicKeyPemOf(key) };
  return { caPem, key, cert: await signMemberCertificate({ certPem: caPem, keyPem }, request, Date.now()) };
}

function start(host: LabMember, command: readonly string[]): ChildProcess {
  const [program, ...args] = onHostOf(host, command);
  // It goes on refusing one nonce in twenty, as it does to keep clients honest.
  return spawn(program, args, {
    stdio: 'ignore',
    env: { ...minimalEnv, PEBBLE_VA_NOSLEEP: '1', PEBBLE_AUTHZREUSE: '0' },
  });
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await once(child, 'exit');
}
