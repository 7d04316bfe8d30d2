import { systemClock } from '../../base/clock.ts';
import { buildDebianImage } from './build-debian.ts';
import { chooseOutputFile } from '../shared/output-file.ts';
import { UsageError } from '../../base/usage-error.ts';

interface BuildFlags {
  readonly package: readonly string[];
  readonly mirror?: string;
  readonly vm?: boolean;
}

const suites: ReadonlyMap<string, string> = new Map([
  ['12', 'bookworm'],
  ['13', 'trixie'],
]);

/** `muster image build debian/13`: builds a local file, and needs no cluster. */
export async function buildImage(
  system: string,
  given: string | undefined,
  flags: BuildFlags,
): Promise<void> {
  const [, release] = /^debian\/([a-z0-9]+)$/.exec(system) ?? [];
  if (release === undefined)
    throw new UsageError(`"${system}" cannot be built: use debian/12, debian/13 or debian/SUITE`);
  const isMachine = flags.vm === true;
  const file = await chooseOutputFile(given, `debian-${release}.${isMachine ? 'qcow2' : 'tar.gz'}`);
  const image = {
    suite: suites.get(release) ?? release,
    packages: flags.package,
    mirror: flags.mirror,
    isMachine,
    nowMs: systemClock.now(),
  };
  // Catch the signals, because hundreds of megabytes of temporary files have to be removed before exiting.
  const stop = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stop.abort());
  await buildDebianImage(image, file, console.error, stop.signal);
  console.error(
    `${file} built; "muster image import ${isMachine ? '--vm ' : ''}${file}" imports it into the cluster`,
  );
}
