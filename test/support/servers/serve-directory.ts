import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';

export interface ServedDirectory extends AsyncDisposable {
  readonly url: string;
  /** Of a file in it, with its checksum behind. */
  locate(file: string): Promise<string>;
}

export async function serveDirectory(directory: string, address: string): Promise<ServedDirectory> {
  const server = createServer(({ url = '' }, response) => {
    readFile(path.join(directory, path.normalize(decodeURIComponent(url)))).then(
      (content) => response.end(content),
      () => response.writeHead(404).end(),
    );
  });
  await once(server.listen(0, address), 'listening');
  const url = `http://${address}:${(server.address() as AddressInfo).port}`;
  return {
    url,
    async locate(file) {
      const sha256 = createHash('sha256')
        .update(await readFile(file))
        .digest('hex');
      return `${url}/${path.relative(directory, file)}#sha256=${sha256}`;
    },
    [Symbol.asyncDispose]: () => {
      server.closeAllConnections();
      return server[Symbol.asyncDispose]();
    },
  };
}
