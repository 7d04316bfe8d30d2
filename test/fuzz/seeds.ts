/** Generates the seeds of the harnesses. The top of each file in `test/fuzz/native/` describes its input. */
export type Seeds = Readonly<Record<string, string | Uint8Array>>;

interface TarEntry {
  readonly type: string;
  readonly name?: string;
  readonly link?: string;
  readonly prefix?: string;
  readonly content?: string;
  /** The raw field, in Latin-1. */
  readonly size?: string;
}

/** The harness computes the checksums. */
function tar(...entries: readonly TarEntry[]): Buffer {
  const blocks = entries.map(({ type, name = 'a', link = '', prefix = '', content = '', size }) => {
    const block = Buffer.alloc(512 * (1 + Math.ceil(content.length / 512)));
    const fields = { 0: name, 100: '0004755', 108: '0001750', 116: '0000062', 156: type, 157: link };
    const rest = { 124: size ?? content.length.toString(8), 257: 'ustar', 345: prefix, 512: content };
    for (const [at, text] of Object.entries({ ...fields, ...rest })) block.write(text, Number(at), 'latin1');
    return block;
  });
  return Buffer.concat([...blocks, Buffer.alloc(512)]);
}

function pax(...records: readonly string[]): TarEntry {
  const lines = records.map((record) => `${String(record.length + 6).padStart(4, '0')} ${record}\n`);
  return { type: 'x', content: lines.join('') };
}

const longName = `${'d'.repeat(90)}/${'f'.repeat(90)}`;
const file = { type: '0', content: 'text' };

export const tarSeeds: Seeds = {
  tree: tar({ type: '5', name: 'd/' }, { ...file, name: 'd/a' }, { type: '1', name: 'b', link: 'd/a' }),
  symlink: tar({ type: '2', link: '/' }, { ...file, name: 'a/b', prefix: '.' }),
  pax: tar(pax(`path=${longName}`, 'size=4', 'uid=3000000', 'gid=3000001'), file),
  paxLink: tar(pax(`linkpath=${longName}`), { type: '2' }),
  gnu: tar({ type: 'L', content: longName }, { type: 'K', content: longName }, { type: '2' }),
  base256: tar({ ...file, size: `\x80${'\0'.repeat(10)}\x04` }),
  skipped: tar({ type: 'g', content: 'x' }, { type: '6', content: 'fifo' }),
  // Regressions.
  largestSize: tar(pax('size=9223372036854775807'), { type: '6' }),
};

const [have, data, hole, end, noFile, alive] = [0, 1, 2, 3, 4, 5] as const;
const nowhere = 2n ** 63n - 1n;

function blocks(mode: number, ...records: readonly (readonly [kind: number, offset: bigint])[]): Buffer {
  const encoded = records.map(([kind, offset]) => {
    const record = Buffer.alloc(64);
    record.writeInt32LE(kind);
    record.writeBigInt64LE(offset, 8);
    record[33] = 0b1101;
    return record;
  });
  return Buffer.concat([Buffer.of(mode), ...encoded]);
}

export const blocksSeeds: Seeds = {
  send: blocks(0b10110, [have, 0n], [have, 65_536n], [end, nowhere]),
  sendMissing: blocks(0, [have, 0n], [end, nowhere]),
  receive: blocks(0b1111, [data, 0n], [alive, 0n], [hole, 65_536n], [end, 100_000n]),
  receiveMissing: blocks(1, [noFile, 0n]),
};

const [connect, write, read, shutDown, close] = [0, 8, 16, 24, 32] as const;
const [server, atOnce] = [4, 128] as const;
const relay = (mode: number, ...actions: readonly number[]): Buffer =>
  Buffer.of(mode, ...actions.flatMap((action) => [action, 200]));
const talk = [connect, write, write, read + server, write + server, read, shutDown, close + server];

export const proxySeeds: Seeds = {
  tcp: 'tcp:127.0.0.1:80',
  range: 'udp:[::1]:5000-5010',
  path: 'unix:/run/a.sock',
  abstract: 'unix:@name',
  ...Object.fromEntries([0, 1, 2, 4, 5].map((mode) => [`relay${mode}`, relay(mode, ...talk)])),
  // Regressions.
  noPort: 'tcp',
  largePort: 'tcp:127.0.0.1:65616',
  wrappingRange: 'tcp:127.0.0.1:65535-65540',
  closedAtOnce: relay(0, connect + atOnce, write + atOnce, close),
  closedWhileServerStays: relay(0, connect, write, write, close),
};

export const fuseSeeds: Seeds = {
  mount: '/bin/fusermount\n100',
  unmount: 'fusermount3',
  closed: 'fusermount\n7',
  other: 'muster-plug\n100',
};

const hello = Buffer.from('160301002d010000290303' + '00'.repeat(33) + '000213010100', 'hex');

export const raftSeeds: Seeds = {
  orders: `opulse\nmembers 1,n1,::1,8443,${'a'.repeat(64)} 2,n2,n2.test,1,b\nidentity QUJD REVG\n`,
  channel: `c{"cmd":"NODE_HANDLE","msg":{"hello":"${hello.toString('base64')}"}}\n{"cmd":"other"}\n`,
  hello: Buffer.concat([Buffer.from('h'), hello]),
  accepted: `ato-1.from-2.muster\n${'entry'.repeat(50)}`,
  refused: 'ato-1.from-3.muster\nentry',
  dialed: 'dentry!',
  noHello: 'c{"cmd":"NODE_HANDLE"}\n',
};
