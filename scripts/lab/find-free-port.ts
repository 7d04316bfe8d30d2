import { createServer } from 'node:net';

// Linux gives outgoing connections the ports from 32768 on: there a member that is stopped for a moment could lose its own.
const firstPort = 10_000;
const portCount = 22_000;
// Processes that run at the same time begin far from one another: what one has chosen may not be in use yet.
const portsPerProcess = 64;
const chosen = { count: 0 };

/** A port of this machine that nobody listens on, and that no other test chooses. */
export async function findFreePort(): Promise<number> {
  for (;;) {
    const port = firstPort + ((process.pid * portsPerProcess + chosen.count) % portCount);
    chosen.count += 1;
    if (await isFree(port)) return port;
  }
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, () => server.close(() => resolve(true)));
  });
}
