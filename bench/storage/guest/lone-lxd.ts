import { mkdir, writeFile } from 'node:fs/promises';

import { testFileSystem } from '../../../test/support/ceph/ceph.ts';
import { lxdPrograms } from '../../../test/support/old-hosts/old-programs.ts';
import { askForDisks, callAt, type LxdCall } from '../../systems/lxd-system.ts';
import type { Disks } from '../../systems/system.ts';
import { image } from '../order.ts';
import { poolSize, runScript, type LoneSystem } from './lone-system.ts';

const dataDirectory = '/tmp/lxd';

// Otherwise rbd waits for a udev that is not there.
const rbdScript = `#!/bin/sh
case " $* " in *' map '* | *' unmap '*) set -- "$@" --options=noudev ;; esac
exec /usr/bin/rbd "$@"
`;

export async function startLoneLxd(imageFile: string): Promise<LoneSystem> {
  await mkdir(`${dataDirectory}/bin`, { recursive: true });
  await writeFile(`${dataDirectory}/bin/rbd`, rbdScript, { mode: 0o755 });
  await runScript(`
    export LXD_DIR=${dataDirectory} PATH=${dataDirectory}/bin:${lxdPrograms}:$PATH DM_DISABLE_UDEV=1
    lxd >$LXD_DIR.log 2>&1 &
    lxd waitready --timeout=200 || { cat $LXD_DIR.log >&2; exit 1; }`);
  const call = callAt({ dataDirectory });
  // Only a cluster has members that can be named.
  const instances = askForDisks((method, path, body) => call(method, path.replace(/\?target=.*/, ''), body));
  await instances.addImage(image, imageFile);
  return {
    instances,
    volumes: askForVolumes(call, imageFile),
    async addPool(name, driver) {
      await call('POST', '/1.0/storage-pools', { name, driver, config: describePool(name, driver) });
    },
  };
}

function describePool(name: string, driver: string): object {
  // In a copy to another pool, LXD looks for an OSD pool with the name of its own.
  if (driver === 'ceph') return { source: name };
  return driver === 'cephfs' ? { source: `${testFileSystem}/lxd-${name}` } : { size: poolSize };
}

function askForVolumes(call: LxdCall, imageFile: string): Disks {
  const home = 'cephfs';
  const ask = async (method: string, path: string, body?: object, pool = home): Promise<void> => {
    await call(method, `/1.0/storage-pools/${pool}/volumes/custom${path}`, body);
  };
  return {
    async create(name) {
      await ask('POST', '', { name });
      await runScript(
        `tar -xf ${imageFile} --strip-components=1 -C ${dataDirectory}/storage-pools/${home}/custom/default_${name} rootfs`,
      );
    },
    snapshot: (name) => ask('POST', `/${name}/snapshots`, { name: 'kept' }),
    restore: (name) => ask('PUT', `/${name}`, { restore: 'kept' }),
    copy: (from, name, { pool }) =>
      ask('POST', '', { name, source: { type: 'copy', pool: home, name: `${from}/kept` } }, pool),
    delete: (name) => ask('DELETE', `/${name}`),
  };
}
