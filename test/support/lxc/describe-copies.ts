import assert from 'node:assert/strict';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { execInInstance } from '../../../src/runtime/exec-in-instance.ts';
import { musterPath } from '../apiserver/web-bench.ts';
import { runMuster } from '../clients/run-muster.ts';
import { useTestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { startOldDaemon, type OldDaemon } from '../old-hosts/old-daemon.ts';
import type { OldKind } from '../old-hosts/old-programs.ts';
import { prepareMoves } from '../workloads/moves.ts';
import { provideClient } from './incus-as-lxc.ts';

// `root NAME` is the disk of one of LXD's containers, and `describe` prints all that a copy must keep of a directory in it.
const functions = `
root() { echo "$OLD/storage-pools/pool/containers/$1/rootfs"; }
copy() { lxc copy -q --mode relay "$@"; }
describe() (
  cd "$(root $1)/data"
  find . -printf '%p %y %U:%G %m %Ts %l\\n' | sort
  find . -type f | sort | xargs md5sum
  find . | sort | xargs getfattr -h -d -m - -e hex
)`;
const fill = `
mkdir data; cd data
echo one >file; head -c 3M /dev/urandom >big; truncate -s 20M sparse; ln -s /nowhere link; mkfifo pipe; cp file tool
chown 33:44 file; chmod 2750 big; setfattr -n user.note -v kept file
setcap cap_net_raw+ep tool`;
// Debian's Incus filters ACLs out of every copy by rsync.
const addAcls = { incus: ':', lxd: 'setfacl -m u:55:r,g:66:w file; setfacl -d -m u:77:rx .' };

/** Runs the client and the server of that kind. */
export function describeCopies(kind: OldKind): void {
  describe(`long: copies between Muster and ${kind}`, function () {
    this.timeout(600_000);
    const held: { old?: OldDaemon; programs?: string } = {};
    after(() => held.old?.stop());
    const cluster = useTestCluster({
      name: `${kind}cp`,
      members: 2,
      prepare: prepareMoves,
    });
    const lxdOf = (member: number) => path.join(cluster().lab.member(member).dataDirectory, 'lxd');
    const attempt = (script: string) => {
      const { directory } = cluster();
      const env = {
        PATH: `${held.programs ?? ''}:/usr/sbin:/usr/bin:/bin`,
        LXD_DIR: lxdOf(1),
        LXD_CONF: path.join(directory, 'lxc'),
        HOME: directory,
        OLD: held.old?.directory ?? '',
      };
      const whole = `cd ${directory}; exec </dev/null${functions}\n${script}`;
      const [program, ...args] = onHostOf(cluster().lab.member(1), ['sh', '-ec', whole]);
      return tryCommand(program, args, { env, timeoutMs: 400_000 });
    };
    const run = async (script: string): Promise<string> => {
      const { code, stdout, stderr } = await attempt(script);
      assert.equal(code, 0, `${script}\n${stderr}`);
      return stdout.trim();
    };
    const fails = async (script: string, expected: RegExp): Promise<void> => {
      const { code, stderr } = await attempt(script);
      assert.notEqual(code, 0, script);
      assert.match(stderr, expected);
    };
    const read = (file: string) => run(`lxc file pull ${file} -`);
    const listSnapshots = (remote: string, name: string) =>
      run(`lxc query ${remote}:/1.0/instances/${name}/snapshots | sed -n 's|.*/\\(.*\\)".*|\\1|p' | xargs`);

    before(async () => {
      const old = (held.old = await startOldDaemon(kind, cluster().lab.member(1)));
      held.programs = await provideClient(kind, cluster().directory);
      await buildBusyboxImage(path.join(cluster().directory, 'box.tar.xz'), 1);
      await run(`lxc remote add old unix:${old.socket}; lxc remote add n2 unix:${lxdOf(2)}/unix.socket
      lxc storage create old:pool dir; lxc profile device add old:default root disk path=/ pool=pool
      lxc image import -q box.tar.xz old: --alias box
      lxc init -q old:box old:web -c user.stage=first -c limits.memory=128MiB
      (cd "$(root web)"; mkdir -p dev; mknod dev/old-null c 1 3; ${fill}; ${addAcls[kind]})
      # LXD's rsync skips a file of the same size that has changed within the same second.
      lxc snapshot old:web First_1; sleep 1; lxc config set old:web user.stage=second; echo two >"$(root web)/data/file"`);
    });

    it('copies from the other server and back, with snapshots, settings and the metadata of files', async () => {
      await run('copy old:web local:web; copy local:web n2:quick -s fast; copy n2:quick old:back -s pool');
      assert.equal(await run('describe back'), await run('describe web'));
      assert.equal(
        await run(
          'lxc config get web user.stage; lxc config show web/First_1 | sed -n "s/.*stage: //p" | uniq',
        ),
        'second\nfirst',
      );
      await run('lxc restore old:back First_1; lxc start old:back');
      assert.equal(
        await run('lxc exec old:back -- cat /data/file; lxc config get old:back user.stage'),
        'one\nfirst',
      );
      assert.doesNotMatch(await run('lxc exec old:back -- cat /proc/self/uid_map'), /^0 +0 /);
    });

    it('copies a running container only without its state, and keeps hard links between members', async () => {
      await run('lxc start web; lxc exec web -- ln /data/big /data/twin');
      await fails('copy local:web n2:near', /--stateless/);
      await run('copy local:web n2:near --stateless --instance-only --target n2; lxc start near');
      assert.equal(await run('lxc exec near -- stat -c "%h %u:%g" /data/twin /data/file'), '2 0:0\n1 33:44');
      assert.deepEqual(
        [await listSnapshots('local', 'web'), await listSnapshots('local', 'near')],
        ['First_1', ''],
      );
      await run(
        'lxc delete -f near; lxc stop -f web; copy old:back local:busy -s local --stateless --instance-only',
      );
      assert.equal(await read('busy/data/file'), 'one');
      await run('lxc stop -f old:back');
    });

    it('refreshes in both directions, and between two members', async () => {
      await run(`lxc snapshot web own; lxc snapshot web again; echo three >"$(root web)/data/file"
      rm "$(root web)/data/sparse"; sleep 1; lxc snapshot old:web again; lxc config set old:web user.stage=third
      copy old:web local:web --refresh; copy local:web old:back --refresh`);
      assert.equal(await run('describe back'), await run('describe web'));
      assert.equal(await listSnapshots('local', 'web'), 'First_1 again');
      await fails('lxc copy web busy --refresh', /two remotes/);
      await run('copy local:web/again old:single; copy local:web n2:busy --refresh -s local');
      assert.deepEqual(
        [await read('old:single/data/file'), await read('busy/data/file')],
        ['three', 'three'],
      );
      assert.equal(await run('lxc config get old:back user.stage'), 'third');
    });

    it('leaves nothing of a failed copy, and loses nothing in a failed refresh', async () => {
      await run(`echo four >"$(root web)/data/file"; lxc delete old:web/First_1; lxc snapshot old:web late
      mknod "$(root web)/data/disk" b 8 0`);
      await fails('copy old:web local:broken', /\/data\/disk: only a privileged container/);
      await fails('lxc info broken', /not found/);
      assert.doesNotMatch(await runMuster(cluster(), ['trash', 'list']), /broken/);
      await fails('copy old:web local:web --refresh', /\/data\/disk/);
      assert.deepEqual(
        [await read('web/data/file'), await listSnapshots('local', 'web')],
        ['three', 'First_1 again'],
      );
      await run('lxc start web; lxc stop -f web');
    });

    it('keeps device nodes for a privileged container, which needs its grant', async () => {
      await fails('copy old:web local:mighty -c security.privileged=true --instance-only', /privileged/);
      await cluster().kubectl([
        'patch',
        'cluster',
        'cluster',
        '--type=merge',
        '-p',
        '{"spec":{"lxdAPI":{"grantIn":["default"]}}}',
      ]);
      await run(
        'copy old:web local:mighty -c security.privileged=true --instance-only; lxc move -q --mode relay local:mighty old:',
      );
      assert.equal(await run('describe mighty'), await run('describe web'));
      await fails('lxc info mighty', /not found/);
      await run('rm "$(root web)/data/disk"');
    });

    it('removes an interrupted copy', async () => {
      await run(`lxc copy -q --mode relay old:web local:cut & client=$!
      until lxc info cut >/dev/null 2>&1; do kill -0 $client; done; kill -9 $client`);
      await eventually('the copy to be removed', 60_000, () =>
        fails('lxc info cut', /not found/).then(() => true),
      );
    });

    it('unshifts a disk that LXD stores with the IDs of its host, but not its older snapshot', async () => {
      const idmap = [{ Isuid: true, Isgid: true, Hostid: 500_000, Nsid: 0, Maprange: 100_000 }];
      await run(`lxc init -q --empty old:shifted; (mkdir -p "$(root shifted)/data"; cd "$(root shifted)"; echo one >data/file; chown 33:44 data/file)
      lxc snapshot old:shifted plain
      (cd "$(root shifted)"; chown -R 500000:500000 .; cd data; chown 500033:500044 file
        setfacl -m u:500055:r file; cp file tool; chown 500000:500000 tool; setcap -n 500000 cap_net_raw+ep tool)
      lxc config set old:shifted volatile.last_state.idmap '${JSON.stringify(idmap)}'
      lxc move -q --mode relay old:shifted local:; copy local:shifted old:plain; copy local:shifted/plain old:older`);
      const shown = await run(
        'cd "$(root plain)/data"; getfacl -n file; getcap -n tool; stat -c %u:%g "$(root older)/data/file"',
      );
      assert.match(shown, /owner: 33\n# group: 44\n[^]*tool cap_net_raw=ep\n33:44$/);
      if (kind === 'lxd') assert.match(shown, /user:55:r--/);
    });

    it('restores a container that has no image from the trash', async () => {
      await run('lxc delete shifted');
      await runMuster(cluster(), ['trash', 'restore', '--instance', 'shifted']);
      assert.equal(await read('shifted/data/file'), 'one');
    });

    it('serves rsync with the rights of instances/files, and overwrites only a disk that is on hold', async () => {
      const endpoint = readKubeconfig(path.join(cluster().directory, 'kubeconfig'));
      const open = (user: string, query: string) =>
        execInInstance(
          { ...endpoint, extraHeaders: { 'impersonate-user': user } },
          `${musterPath}/namespaces/default/instances/web/files?stdin=true&${query}`,
          { stdout: new PassThrough(), stderr: new PassThrough() },
        ).then((program) => program.close());
      for (const [user, verbs] of Object.entries({
        reader: ['get'],
        writer: ['update'],
        full: ['get', 'update', 'delete'],
      })) {
        const rules = [{ apiGroups: ['muster.dev'], resources: ['instances/files'], verbs }];
        await cluster().apply({
          apiVersion: 'rbac.authorization.k8s.io/v1',
          kind: 'Role',
          metadata: { name: user },
          rules,
        });
        await cluster().kubectl(['create', 'rolebinding', user, `--role=${user}`, `--user=${user}`]);
      }
      await eventually('the roles', 30_000, () => open('full', 'rsync=send'));
      await open('reader', 'rsync=send');
      await assert.rejects(open('reader', 'rsync=receive'), /cannot update/);
      await assert.rejects(open('reader', 'rsync=send&rsync=receive'), /cannot update/);
      await assert.rejects(open('writer', 'rsync=receive'), /cannot (get|delete)/);
      await assert.rejects(open('full', 'rsync=receive'), /spec.hold/);
      await assert.rejects(open('full', 'rsync=send&uids=1:2:3'), /one must begin at 0/);
    });

    it('copies images through the client, and directly in both directions', async () => {
      await run(
        `lxc config set core.https_address :8443; lxc config set old: core.https_address ${held.old?.address ?? ''}`,
      );
      await fails('lxc copy -q old:web local:pulled', /--mode relay/);
      await run('lxc image copy -q old:box local: --alias pulled && lxc image delete pulled');
      await run('lxc image show old:box | sed "s/^public: false/public: true/" | lxc image edit old:box');
      await run('lxc init -q old:box local:boxed && lxc delete boxed');
      // To relay a public image, lxc 5.0 asks the source for its alias as if that were a fingerprint.
      await run('lxc image show old:box | sed "s/^public: true/public: false/" | lxc image edit old:box');
      await run('lxc image copy -q old:box local: --mode relay --alias box');
      await run('lxc image delete old:box; lxc image copy -q local:box old: --alias box');
      await run(
        'lxc image delete old:box; lxc init -q local:box old:boxed; lxc copy -q local:busy old:pulled',
      );
      assert.equal(await read('old:pulled/data/file'), 'three');
    });
  });
}
