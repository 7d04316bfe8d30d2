import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import {
  applicationFile,
  maxApplicationBytes,
  parseOciImageConfig,
} from '../../../api/instance/application.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { describeError } from '../../../base/describe-error.ts';
import { asObject } from '../../../base/json-object.ts';
import { findProxy } from '../../../base/net/outbound/find-proxy.ts';
import { sha256Hex } from '../../../base/sha256-hex.ts';
import { HostError } from '../../exec/host-error.ts';
import { streamCommandOutput } from '../../exec/stream-command.ts';
import type { ReportProgress } from '../../shared/jobs.ts';
import { inUserNamespace } from '../../exec/disk-program.ts';
import type { ContentSource } from '../image-store.ts';
import { fetchManifestDigest } from './head-manifest.ts';
import { chooseManifest, toArchitecture, type Reference } from './reference.ts';
import {
  openPullWorkspace,
  type Registry,
  type PullWorkspace,
  type PullWorkspaceDeps,
} from './pull-workspace.ts';

/** The flags in /proc/cpuinfo that x86-64-v2, v3 and v4 add. */
const levelFlags = [
  ['cx16', 'lahf_lm', 'popcnt', 'sse4_1', 'sse4_2', 'ssse3'],
  ['abm', 'avx', 'avx2', 'bmi1', 'bmi2', 'f16c', 'fma', 'movbe', 'xsave'],
  ['avx512bw', 'avx512cd', 'avx512dq', 'avx512f', 'avx512vl'],
];

/** The Image property that records the manifest that the image was created from. */
export const manifestProperty = 'oci.digest';

export interface RegistryRequest {
  readonly registry: Registry;
  readonly reference: Reference;
  /** The kernel's name, such as x86_64. */
  readonly architecture: string;
  /** The digest of a previously chosen manifest, which overrides the tag. */
  readonly manifest?: string | undefined;
}

export interface RegistryImage {
  /** The digest of the image's manifest for the requested architecture. */
  readonly manifest: string;
  /** Pulls the image, and returns it as a unified tarball. */
  readonly open: ContentSource['open'];
}

export type FindInRegistry = (
  desired: RegistryRequest,
  report: ReportProgress,
  signal: AbortSignal,
) => Promise<RegistryImage>;

/**
 * Runs as root of a user namespace, in the workspace, with the config on standard input. It never writes through a path that
 * the layers created. Files without a timestamp of their own get time 0, so that a manifest always yields the same tarball.
 */
const unpackScript = `cd "$1"; umask 022; export GOMAXPROCS=1
cat >config; printf %s "$2" >metadata.yaml; touch -d '2 seconds ago' begun
umoci --log=error raw unpack --image layout:image rootfs
[ -d rootfs ] && [ ! -L rootfs ] || { echo its root is not a directory >&2; exit 1; }
rm -rf layout rootfs/${applicationFile}
mv -T config rootfs/${applicationFile}
for name in dev proc sys; do [ -d rootfs/$name ] && [ ! -L rootfs/$name ] || { rm -f rootfs/$name; mkdir rootfs/$name; }; done
chmod 755 rootfs
find metadata.yaml rootfs -newer begun -exec touch -h -d @0 {} +`;

const packWords = [
  ...['--create', '--file=-', '--use-compress-program=gzip -1n', '--sort=name', '--numeric-owner'],
  ...['--format=pax', '--pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime'],
  ...[
    '--xattrs',
    '--xattrs-include=security.capability',
    '--xattrs-include=user.*',
    'metadata.yaml',
    'rootfs',
  ],
];

export function createRegistryFinder(deps: PullWorkspaceDeps): FindInRegistry {
  const resolved: ResolvedTags = new Map();
  return async (desired, report, signal) => {
    report('reading the index');
    const manifest = desired.manifest ?? (await findManifest(deps, desired, resolved, signal));
    const open: RegistryImage['open'] = (until) =>
      Promise.resolve(
        Readable.from(pull(deps, { ...desired, manifest }, report, until), { objectMode: false }),
      );
    return { manifest, open };
  };
}

/** By name and architecture: the digest of the document that the tag had, and the manifest that was chosen from it. */
type ResolvedTags = Map<string, { readonly digest: string; readonly manifest: string }>;

const resolvedMax = 1_000;
const headMs = 30_000;

async function findManifest(
  deps: PullWorkspaceDeps,
  { registry, reference, architecture }: RegistryRequest,
  resolved: ResolvedTags,
  signal: AbortSignal,
): Promise<string> {
  const name = `${reference.repository}${reference.version}`;
  const doing = `looking for ${name}`;
  const key = `${name} ${architecture}`;
  const known = resolved.get(key);
  if (known !== undefined) {
    using deadline = createDeadline(deps.clock, headMs, doing, signal);
    if (
      (await fetchManifestDigest(registry, reference, deadline.signal).catch(() => undefined)) ===
      known.digest
    )
      return known.manifest;
  }
  await using workspace = await openPullWorkspace(deps, registry);
  const raw = await workspace.skopeo(doing, 'inspect', ['--raw', `docker://${name}`], signal);
  const cpuLevel = await readCpuLevel();
  const chosen = readWith(doing, raw, (document) => chooseManifest(document, architecture, cpuLevel));
  const digest = `sha256:${sha256Hex(raw)}`;
  if (resolved.size >= resolvedMax) resolved.clear();
  resolved.set(key, { digest, manifest: chosen ?? digest });
  return chosen ?? digest;
}

/** Pulls by digest, because the tag may have moved since it was resolved. */
async function* pull(
  deps: PullWorkspaceDeps,
  { registry, reference, manifest }: RegistryRequest & { readonly manifest: string },
  report: ReportProgress,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const name = `${reference.repository}${reference.version}`;
  await using workspace = await openPullWorkspace(deps, registry);
  const { directory, ids } = workspace;
  await refuseForeignBlobs(workspace, `${reference.repository}@${manifest}`, signal);
  const layout = 'oci:/disk/layout:image';
  // umoci supports neither zstd nor Docker's manifest format.
  const forms = [
    '--quiet',
    '--remove-signatures',
    '--format=oci',
    '--dest-compress-format=gzip',
    '--retry-times=2',
  ];
  {
    using _ = reportFetched(deps, workspace, report);
    await workspace.skopeo(
      `fetching ${name}`,
      'copy',
      [...forms, `docker://${reference.repository}@${manifest}`, layout],
      signal,
    );
  }
  report('unpacking it');
  const described = await workspace.skopeo(
    `reading ${name}`,
    'inspect',
    ['--config', '--raw', layout],
    signal,
  );
  const { config, metadata } = readWith(`reading ${name}`, described, (image) =>
    describeImage(image, name, manifest),
  );
  const unpack = inUserNamespace(ids, ['sh', '-ec', unpackScript, 'unpack', directory, metadata]);
  await workspace.run(`unpacking ${name}`, { ...unpack, input: { kind: 'text', text: config } }, signal);
  report('packing it');
  const pack = inUserNamespace(ids, ['tar', `--directory=${directory}`, ...packWords]);
  yield* streamCommandOutput(deps.sessions, { ...pack, doing: `packing ${name}` }, signal);
}

/**
 * Behind a proxy, rejects an image whose layers name their own `urls`. The image's author chooses those, and a name that this
 * member cannot resolve goes unchecked to the proxy, which might reach a private host.
 */
async function refuseForeignBlobs(
  workspace: PullWorkspace,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  if (findProxy(new URL('https://blobs.invalid')) === undefined) return;
  const doing = `reading ${name}`;
  const raw = await workspace.skopeo(doing, 'inspect', ['--raw', `docker://${name}`], signal);
  if (hasUrls(raw))
    throw new HostError(
      'NotSupported',
      `${doing}: blobs outside the registry are not supported behind a proxy`,
    );
}

/** Searches the text and not the parsed document: skopeo merges duplicate keys, and ignores the case of keys. */
function hasUrls(manifest: string): boolean {
  const plain = manifest.replaceAll(/\\u([\da-f]{4})/gi, (_, code: string) =>
    String.fromCharCode(Number.parseInt(code, 16)),
  );
  return /"urls"\s*:\s*\[\s*[^\s\]]/iu.test(plain);
}

function readWith<T>(doing: string, json: string, read: (document: unknown) => T): T {
  try {
    return read(JSON.parse(json));
  } catch (error) {
    const problem =
      error instanceof SyntaxError ? 'it is not JSON' : describeError(error).replace(/^\[\w+\] /, '');
    throw new HostError('NotSupported', `${doing}: ${problem}`);
  }
}

/** Returns the contents of the disk's `applicationFile` and of metadata.yaml. */
function describeImage(image: unknown, name: string, manifest: string) {
  const { os, architecture, variant, created, config: given } = asObject(image);
  if (os !== 'linux' || typeof architecture !== 'string' || !/^\w{1,32}$/.test(architecture))
    throw new Error('it is not a Linux image');
  const { User, Env, Entrypoint, Cmd, WorkingDir, StopSignal } = asObject(given);
  const kept = { User, Env, Entrypoint, Cmd, WorkingDir, StopSignal };
  parseOciImageConfig(kept);
  const config = JSON.stringify(kept);
  if (Buffer.byteLength(config) > maxApplicationBytes)
    throw new Error(`its command and environment have more than ${maxApplicationBytes} bytes`);
  const metadata = {
    architecture: toArchitecture(architecture, variant),
    creation_date: Math.floor(Date.parse(typeof created === 'string' ? created : '') / 1_000),
    properties: { description: name, type: 'oci', [manifestProperty]: manifest },
  };
  return { config, metadata: JSON.stringify(metadata) };
}

function reportFetched(
  { clock }: PullWorkspaceDeps,
  { countFetched }: PullWorkspace,
  report: ReportProgress,
): Disposable {
  const over = new AbortController();
  const pollProgress = async (): Promise<never> => {
    for (;;) {
      report(`${Math.ceil(countFetched() / 1024 ** 2)} MiB`, { done: countFetched() });
      await clock.sleep(1_000, over.signal);
    }
  };
  pollProgress().catch(() => undefined); // the polling rejects when it is aborted
  return { [Symbol.dispose]: () => over.abort() };
}

/** Returns the x86-64 microarchitecture level of this host, from 1 to 4. */
async function readCpuLevel(): Promise<number> {
  const flags = new Set(/^flags\s*:(.*)$/m.exec(await readFile('/proc/cpuinfo', 'utf8'))?.[1]?.split(' '));
  const missing = levelFlags.findIndex((level) => !level.every((flag) => flags.has(flag)));
  return 1 + (missing === -1 ? levelFlags.length : missing);
}
