import { mkdir, rm } from 'node:fs/promises';
import { isAccessible } from '../../base/is-accessible.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { HostError } from '../exec/host-error.ts';
import { listDirectory } from '../exec/list-directory.ts';
import { readText } from '../exec/read-text.ts';
import { pathInCephDirectory, type CephTools, runCephCommandJson } from './ceph-tools.ts';
import { Daemons } from './daemons.ts';
import { configFileOf, formatConfig, formatKeyring, type CephConfig } from '../storage/ceph/format-config.ts';
import { eraseOsd } from './osds.ts';

export type CephKeys = Readonly<Record<'admin' | 'mon', string>>;

const otherOsdsMs = 30_000;

/** This host's files and daemons of the Ceph cluster that the members run. */
export class CephHost {
  readonly tools: CephTools;
  readonly daemons: Daemons;

  constructor(tools: CephTools) {
    this.tools = tools;
    this.daemons = new Daemons(tools);
  }

  /** Returns an empty string if the host belongs to no Ceph cluster. */
  readFsid(): Promise<string> {
    return readText(pathInCephDirectory(this.tools, 'fsid'));
  }

  /** `name` is used only the first time: Ceph would treat a renamed host as a new one, and move data to it. */
  async configure(
    config: Omit<CephConfig, 'directory' | 'host'>,
    name: string,
    fetchKeys: () => Promise<CephKeys>,
  ): Promise<void> {
    const { directory } = this.tools;
    const file = (entry: string): string => pathInCephDirectory(this.tools, entry);
    const fsid = await this.readFsid();
    if (fsid !== config.fsid && (await this.#holdsData())) {
      const advice = `if its data is no longer needed, stop its daemons and remove ${directory}`;
      throw new HostError('InUse', `this host belongs to another Ceph cluster, ${fsid}; ${advice}`);
    }
    if (fsid !== config.fsid) {
      const { admin, mon } = await fetchKeys();
      await rm(directory, { recursive: true, force: true });
      await mkdir(directory, { recursive: true, mode: 0o700 });
      for (const dir of ['crash', 'run']) await mkdir(file(dir), { recursive: true });
      const ofAdmin = formatKeyring('client.admin', admin, ['mon', 'mgr', 'osd', 'mds']);
      await replaceFile(file('admin.keyring'), ofAdmin);
      await replaceFile(file('mon.keyring'), formatKeyring('mon.', mon, ['mon']) + ofAdmin);
      await replaceFile(file('host'), name.replaceAll('.', '-'));
      await replaceFile(file('fsid'), config.fsid);
    }
    const text = formatConfig({ ...config, directory, host: await readText(file('host')) });
    if ((await readText(configFileOf(directory))) !== text) await replaceFile(configFileOf(directory), text);
  }

  /** Whether the host has a monitor or an OSD. Keys and configuration alone can safely be replaced. */
  async #holdsData(): Promise<boolean> {
    return (await this.findMonitor()) !== undefined || (await this.listOsds()).length > 0;
  }

  async findMonitor(): Promise<string | undefined> {
    return (await listDirectory(pathInCephDirectory(this.tools, 'mon')))[0];
  }

  /** Removes the monitor, together with the manager and the metadata server of the same name. */
  async removeMonitor(name: string, signal: AbortSignal): Promise<void> {
    for (const kind of ['mds', 'mgr', 'mon']) {
      await this.daemons.stop(`${kind}.${name}`, signal);
      await rm(pathInCephDirectory(this.tools, kind), { recursive: true, force: true });
    }
  }

  /** Returns the UIDs of the CephDisks that have an OSD directory on this host. */
  async listOsds(): Promise<readonly string[]> {
    return (await listDirectory(pathInCephDirectory(this.tools, 'osd'))).filter(
      (name) => !name.includes('.'),
    );
  }

  /** Call this while the network is still up: an OSD that notifies its monitor of the shutdown does not stall clients. */
  async stop(signal: AbortSignal, { isClusterWide = false } = {}): Promise<void> {
    const all = await this.daemons.list();
    for (const isMonitor of [false, true]) {
      const some = all.filter((name) => name.startsWith('mon.') === isMonitor);
      if (isMonitor && isClusterWide && some.length > 0) await this.#awaitOtherOsds(signal);
      await Promise.all(some.map((name) => this.daemons.stop(name, signal)));
    }
  }

  /** The other hosts' OSDs need a quorum of monitors to report their stop to. Ends early once that quorum is gone. */
  async #awaitOtherOsds(signal: AbortSignal): Promise<void> {
    const { clock } = this.tools;
    for (const untilMs = clock.monotonicMs() + otherOsdsMs; clock.monotonicMs() < untilMs;) {
      const osds = await runCephCommandJson<{ readonly num_up_osds: number }>(
        this.tools,
        ['osd', 'stat'],
        signal,
      ).catch(() => undefined);
      if (osds === undefined || osds.num_up_osds === 0) return;
      await clock.sleep(500, signal);
    }
  }

  async remove({ erasesDisks }: { readonly erasesDisks: boolean }, signal: AbortSignal): Promise<void> {
    const { tools } = this;
    if (!(await isAccessible(tools.directory))) return;
    await this.stop(signal);
    if (erasesDisks) for (const uid of await this.listOsds()) await eraseOsd(tools, uid, signal);
    await rm(tools.directory, { recursive: true, force: true });
  }
}
