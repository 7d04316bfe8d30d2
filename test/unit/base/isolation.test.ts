import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../scripts/root.ts';

const opensConnections = [
  /^import (?!type)[^;]*\b(?:connect|createConnection|request|get)\b[^;]* from 'node:(?:net|tls|https?|http2)'/m,
  /^import (?!type)[^;]* from '(?:node:(?:dns|dns\/promises|dgram|child_process)|undici|s3mini)'/m,
  /\bnew WebSocket\(|import\('acme-client'\)|globalThis\.fetch|(?:await|return|=) fetch\(/,
  /^import (?:\* as )?\w+ from 'node:(?:net|tls|https?|http2)'/m,
  /\.listen\(\{? ?(?:host|port)\b/,
];

/** Why a file that can reach out needs no `refuseIfIsolated`. */
const exempt = {
  'reaches only members, or sockets and helpers of this member': [
    'apiserver/api-server.ts',
    'consensus/engine/engine.ts',
    'consensus/engine/helper-command.ts',
    'consensus/engine/wire/connection.ts',
    'consensus/peer/peer-tls.ts',
    'hostagent/bgp/bgp-speaker.ts',
    'hostagent/exec/spawn-helper.ts',
    'hostagent/instance/qemu/connect-socket-in-directory.ts',
    'hostagent/system/find-own-ip.ts',
    'hostagent/network/probe-tunnel.ts',
    'membership/files/lock.ts',
    'runtime/api-connection.ts',
    'runtime/exec-in-instance.ts',
  ],
  'is reached only through a file that refuses, or gets its connection from one': [
    'backup/jail.ts',
    'backup/restic/launch-restic.ts',
    'backup/s3-store.ts',
    'base/net/outbound/connect-tcp.ts',
    'base/net/outbound/socket-client.ts',
    'hostagent/git/find-server.ts',
    'membership/acme/open-acme-client.ts',
    'membership/links/request-linked-member.ts',
    'membership/links/proxy-to-linked-cluster.ts',
  ],
  'runs only in a command': ['base/open-editor.ts', 'base/run-local-program.ts'],
};

describe('base/isolation', () => {
  it('guards every file of the daemon that can connect, listen on a port, resolve a name or start a program', () => {
    const cwd = path.join(root, 'src');
    const unguarded = globSync('**/*.ts', { cwd, exclude: ['cli/**'] }).filter((file) => {
      const text = readFileSync(path.join(cwd, file), 'utf8');
      return opensConnections.some((pattern) => pattern.test(text)) && !text.includes('refuseIfIsolated(');
    });
    assert.deepEqual(unguarded.toSorted(), Object.values(exempt).flat().toSorted());
  });
});
