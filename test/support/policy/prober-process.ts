// Runs in a network namespace. Answers on the ports that its arguments name, and tries what each line of its input says.
import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import type { ProberQuestion, ProbeResult } from './prober.ts';

const [name = '', ...ports] = process.argv.slice(2);
/** The token of each datagram that came: a packet that arrives is not dropped, even if no answer gets back. */
const heard = new Set<string>();
const sayWho = (client = ''): string => `${name} ${client.replace('::ffff:', '')}`;

for (const port of ports.map(Number)) {
  const server = createServer((socket) => {
    socket.on('error', () => undefined).write(sayWho(socket.remoteAddress));
    socket.pipe(socket);
  });
  const udp = createSocket('udp6').on('error', () => undefined);
  udp.on('message', (token, client) => {
    heard.add(String(token));
    udp.send(sayWho(client.address), client.port, client.address);
  });
  await Promise.all([once(server.listen(port, '::'), 'listening'), once(udp.bind(port, '::'), 'listening')]);
}

function attempt({ id, protocol, address, port, waitMs }: ProberQuestion): Promise<ProbeResult> {
  const { promise, resolve } = Promise.withResolvers<ProbeResult>();
  const answered = (text: Buffer): void => resolve({ fate: 'passes', answer: String(text) });
  const failed = ({ code }: NodeJS.ErrnoException): void =>
    resolve({ fate: code === 'ECONNREFUSED' ? 'rejected' : 'dropped' });
  if (protocol === 'ping') {
    execFile('ping', ['-n', '-c1', `-W${waitMs / 1_000}`, address], (error, text) =>
      resolve({ fate: error === null ? 'passes' : /port unreachable/i.test(text) ? 'rejected' : 'dropped' }),
    );
    return promise;
  }
  setTimeout(() => resolve({ fate: 'dropped' }), waitMs);
  if (protocol === 'tcp') {
    const socket = connect(port, address).on('data', answered).on('error', failed);
    return promise.finally(() => socket.destroy());
  }
  const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4');
  socket.on('message', answered).on('error', failed);
  socket.connect(port, address, (error?: Error) => (error ? failed(error) : socket.send(id)));
  return promise.finally(() => socket.close());
}

console.log(JSON.stringify({ id: 'ready' }));
for await (const line of createInterface({ input: process.stdin })) {
  const question = JSON.parse(line) as ProberQuestion; // from prober.ts
  const { id, token } = question;
  const result = token === undefined ? attempt(question) : Promise.resolve({ isHeard: heard.has(token) });
  void result.then((found) => console.log(JSON.stringify({ id, ...found })));
}
process.exit(0);
