import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { createInterface } from 'node:readline';

import { chromium, type Browser } from 'playwright-core';

import { ensureMemberNetwork } from '../../../scripts/lab/host-network.ts';
import type { Lab } from '../../../scripts/lab/lab.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeMember } from '../../../scripts/lab/spec.ts';
import { eventually } from '../eventually.ts';

const visitorNumber = 200;

/**
 * Makes a host for the person, beside the members and without a route out, and answers its network namespace. On the
 * machine itself Chromium would drop its connections whenever another test adds an interface. The lab removes it.
 */
export async function addVisitorHost({ spec }: Lab): Promise<string> {
  const host = describeMember(spec, visitorNumber);
  await ensureMemberNetwork(spec, host);
  // A link-local address would become usable a second or two later, in the middle of the first load.
  await runCommand('ip', [
    'netns',
    'exec',
    host.namespace,
    'sysctl',
    '-qw',
    'net.ipv6.conf.eth0.disable_ipv6=1',
  ]);
  await eventually('carrier', 10_000, async () =>
    assert.match(await runCommand('ip', ['-n', host.namespace, 'link', 'show', 'eth0']), /state UP/),
  );
  return `/run/netns/${host.namespace}`;
}

/** Debian's, without the windows around the page: those would take most of a test's time. */
export function launchChromium(host: string): Promise<Browser> {
  return chromium.launch({
    executablePath: path.join(import.meta.dirname, 'chromium-on-host'),
    env: { ...process.env, VISITOR_HOST: host },
    args: ['--disable-quic', '--no-proxy-server', '--disable-gpu'],
  });
}

export interface Forwarder extends Disposable {
  /** Signs in once. */
  nextLink(): Promise<string>;
}

/** `muster ui`, with the kubeconfig that the environment names. */
export function startForwarder(host: string, env: NodeJS.ProcessEnv): Forwarder {
  const child = spawn('nsenter', [`--net=${host}`, ...musterProgram(), 'ui', '--no-open'], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const ended = once(child, 'exit').then(() => ({ value: undefined }));
  return {
    async nextLink() {
      const { value: line }: { value: unknown } = await Promise.race([lines.next(), ended]);
      if (typeof line !== 'string') throw new Error('muster ui has ended without a link');
      return line.slice(line.lastIndexOf(' ') + 1);
    },
    [Symbol.dispose]: () => void child.kill(),
  };
}
