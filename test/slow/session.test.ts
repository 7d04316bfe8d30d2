import assert from 'node:assert/strict';
import { copyFile, mkdir } from 'node:fs/promises';
import path from 'node:path';

import { musterProgram } from '../../scripts/lab/musterd-program.ts';
import { runCommand, tryCommand } from '../../scripts/lab/run-command.ts';
import { imageRemotes } from '../../src/api/generated/resources.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { startImageServer, type ImageServer } from '../support/servers/image-server.ts';
import { applyImage } from '../support/workloads/instances.ts';

interface Typed {
  readonly line: string;
  /** Of all that it prints. */
  readonly prints: RegExp;
  /** Exit code; 0 unless said. */
  readonly code?: number;
}

const undoNotes = /^(Note: Instance \w+: "muster trash restore" can undo that .*\n)+$/;

/** What somebody types who comes from LXD, in this order, and has a file ~/.kube/config. */
const session: readonly Typed[] = [
  {
    line: 'cluster list',
    prints: /^NAME +URL +ROLES .*\nn1 +https:\S+ +database-leader .* Online +.*\nn2 .* Online /,
  },
  { line: 'list', prints: /^Found no instance in namespace default\.\n$/ },
  {
    line: 'launch debian:13 web',
    prints:
      /^muster: remote "debian" does not exist; available: docker, images, lxd-images, ours, ubuntu.*\n$/,
    code: 2,
  },
  { line: 'launch ours:small far', prints: /^Fetching ours:small\n(.*\n)*far runs on n\d at [\d.]+\n$/ },
  { line: 'launch ours:small/amd64 near --target n1 --no-profiles -s local', prints: /near runs on n1\n$/ },
  { line: 'exec far -- cat /etc/passwd', prints: /^root:/ },
  { line: 'delete -f far near', prints: undoNotes },
  {
    line: 'remote list',
    prints: /^NAME .*\ndocker +https:.* oci .*\nimages +https:.*\nlxd-images .*\nours +http:.*\nubuntu /,
  },
  { line: 'image list ours: bare', prints: /^ALIAS .*\nbare +[0-9a-f]{12} +Busybox 1 default +amd64 .*\n$/ },
  { line: 'image copy ours:bare bare', prints: /image "bare" imported\n$/ },
  { line: 'image alias create naked bare', prints: /^(member n\d has not imported .*\n)*$/ },
  {
    line: 'image list os=busybox na',
    prints: /^NAME .*\nnaked +[0-9a-f]{12} +BusyBox .* container .* True\n$/,
  },
  { line: 'image show naked', prints: /^name: naked\nfingerprint: [0-9a-f]{64}\n(.*\n)*source: ours:bare\n/ },
  { line: 'image alias delete naked', prints: /^$/ },
  {
    line: 'image alias delete bare',
    prints: /^muster: "bare" is the only name of its image; "muster image delete bare" removes both\n$/,
    code: 2,
  },
  {
    line: 'image import ~/tree/served/meta.tar.xz ~/tree/served/root.squashfs --alias own',
    prints: /"own" imported\n$/,
  },
  {
    line: 'image import ~/tree/metadata.yaml',
    prints: /^muster: importing .*metadata\.yaml: .*not look like a tar archive/,
    code: 1,
  },
  { line: 'launch own mine', prints: /mine runs on n\d at [\d.]+\n$/ },
  { line: 'delete -f mine', prints: undoNotes },
  { line: 'image delete own bare ours-small ours-small-amd64', prints: /^$/ },
  {
    line: 'launch busybox web -n inner',
    prints:
      /^muster: namespace "inner" does not exist; available: .*default.*; to choose a network, use --network\n$/,
    code: 2,
  },
  {
    line: 'launch busybox web -s fast',
    prints: /^muster: storage pool "fast" does not exist; available: local\n$/,
    code: 2,
  },
  {
    line: 'launch busybox web -c limits.cpu=1 -c limits.memory=64MiB',
    prints: /^Launching web\nweb runs on n\d at [\d.]+\n$/,
  },
  {
    line: 'launch busybox db --target n2 -p default -c user.role=db',
    prints: /^Launching db\ndb runs on n2 at [\d.]+\n$/,
  },
  { line: 'list', prints: /\ndb +Running +[\d.]+ \(eth0\) .*container +n2\nweb +Running .*\n$/ },
  {
    line: 'info web',
    prints: /^Name: web\nNamespace: default\nState: Running\nType: container\nImage: busybox\n/,
  },
  { line: 'stop web', prints: /^$/ },
  { line: 'list web -c ns -f csv', prints: /^web,Stopped\n$/ },
  { line: 'restart web', prints: /^muster: web is not running; "muster start web" starts it\n$/, code: 2 },
  { line: 'start web', prints: /^$/ },
  { line: 'restart web', prints: /^$/ },
  { line: 'config set web limits.memory=128MiB user.owner=ann', prints: /^$/ },
  { line: 'config get web limits.memory', prints: /^128Mi\n$/ },
  { line: 'config set cluster.offline_threshold=30', prints: /^$/ },
  { line: 'config get cluster.offline_threshold', prints: /^30\n$/ },
  { line: 'exec db -- hostname', prints: /^db\n$/ },
  {
    line: 'exec db --user 7 --group 8 --cwd /tmp --env A=b -- sh -c id;pwd;echo${IFS}$A',
    prints: /^uid=7 gid=8\b.*\n\/tmp\nb\n$/,
  },
  { line: 'exec db -- ls -Z', prints: /ls: /, code: 1 },
  { line: 'exec db -t tty', prints: /^\/dev\/pts\/\d+\r\n$/ },
  { line: 'exec db bash', prints: /^bash: command not found\n$/, code: 127 },
  {
    line: 'exec dbb -- hostname',
    prints: /^muster: instance "dbb" does not exist in namespace default; available: db, web\n$/,
    code: 2,
  },
  { line: 'shell db', prints: /^$/ },
  { line: 'profile list', prints: /^NAME +USED BY +DESCRIPTION\ndefault +\d/ },
  {
    line: 'profile create shop environment.SHOP=open environment.shop.padded=a\t',
    prints: /^Profile shop created\.\n$/,
  },
  { line: 'profile add web shop', prints: /^(web was updated, but: .*\n)?$/ },
  { line: 'restart web --force', prints: /^$/ },
  { line: 'exec web -- env', prints: /^SHOP=open$/m },
  { line: 'exec web -- cat /proc/1/environ', prints: /shop\.padded=a\t\0/ },
  { line: 'profile delete shop', prints: /^muster: profile "shop" is used by web; /, code: 2 },
  { line: 'cluster set n2 user.rack=7 description=back', prints: /^$/ },
  { line: 'cluster get n2', prints: /^scheduler\.instance: all\n(.*\n)*user\.rack: '7'\n$/ },
  { line: 'cluster get n2 user.rack', prints: /^7\n$/ },
  { line: 'cluster set cluster.max_voters 4', prints: /^muster: .*spec\.maxVoters.*"?4"?.*3/s, code: 1 },
  { line: 'cluster set cluster.max_voters 5', prints: /^$/ },
  { line: 'cluster get cluster.max_voters', prints: /^5\n$/ },
  { line: 'cluster evacuate n2 --dry-run', prints: /^INSTANCE +ACTION +TO +NOTE\ndefault\/db +Move +n1/ },
  { line: 'cluster group create gpu', prints: /^Group gpu created\.\n$/ },
  { line: 'cluster group assign n2 default,gpu', prints: /^$/ },
  { line: 'cluster group list', prints: /\ngpu .*n2\n/ },
  {
    line: 'info wbe',
    prints: /^muster: instance "wbe" does not exist in namespace default; available: db, web\n$/,
    code: 2,
  },
  { line: 'exec db -- sh -c echo${IFS}dear>/root/letter;sync', prints: /^$/ },
  { line: 'snapshot list db', prints: /"muster info INSTANCE" lists them/, code: 2 },
  { line: 'snapshot db', prints: /Snapshot db\/snap0 created\n$/ },
  { line: 'snapshot db before --expiry 7d', prints: /Snapshot db\/before created\n$/ },
  {
    line: 'info db',
    prints:
      /\nSnapshots:\nNAME +TAKEN AT +EXPIRES AT +CONSISTENCY\nsnap0 +20\S+ +never +one instant\nbefore +20\S+ +20\S+ +one instant\n$/,
  },
  {
    line: 'restore db after',
    prints: /^muster: instance "db" has no snapshot "after"; available: snap0, before\n$/,
    code: 2,
  },
  { line: 'restore db before', prints: /db restored from snapshot db\/before\n$/ },
  {
    line: 'copy db/before twin',
    prints: /twin copied from db\/before; "muster start twin" starts it\n$/,
  },
  { line: 'copy db third', prints: /third copied from db; / },
  { line: 'list twin third -c nsL -f csv', prints: /^third,Stopped,n2\ntwin,Stopped,n2\n$/ },
  { line: 'publish db/before --alias kept', prints: /image "kept" published\n$/ },
  { line: 'publish db', prints: /image "db" published\n$/ },
  { line: 'launch kept fourth', prints: /fourth runs on n\d at [\d.]+\n$/ },
  { line: 'exec fourth -- cat /root/letter', prints: /^dear\n$/ },
  { line: 'delete -f fourth', prints: undoNotes },
  { line: 'export db ~/db.tar', prints: /db\.tar with db and 2 of its snapshots\n$/ },
  { line: 'import ~/db.tar', prints: /^muster: instance "db" already exists; .*\n$/, code: 2 },
  { line: 'import ~/db.tar fifth', prints: /fifth imported with 2 snapshots; .*\n$/ },
  {
    line: 'import /etc/passwd',
    prints: /^muster: cannot import .*: it is neither a tar archive nor a disk/,
    code: 2,
  },
  { line: 'restore fifth before', prints: /fifth restored from snapshot fifth\/before\n$/ },
  { line: 'start fifth', prints: /^$/ },
  { line: 'exec fifth -- cat /root/letter', prints: /^dear\n$/ },
  { line: 'delete -f fifth', prints: undoNotes },
  { line: 'delete db/before twin third', prints: undoNotes },
  { line: 'delete web', prints: /^muster: web is running; stop it first, or pass --force\n$/, code: 2 },
  { line: 'delete -f web db', prints: undoNotes },
  { line: 'list -f csv', prints: /^$/ },
];

describe('cluster: a session at the command line', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each command goes on where the one before it ended
  const cluster = useTestCluster({ name: 'session', members: 2, prepare: applyImage });
  let server: ImageServer;
  after(() => server.close());

  before(async () => {
    const { directory, kubectlEnv, lab } = cluster();
    const tree = path.join(directory, 'tree');
    await mkdir(tree);
    const busybox = path.join(lab.member(1).dataDirectory, 'import', 'default', 'busybox.tar.xz');
    await runCommand('tar', ['--extract', `--file=${busybox}`, `--directory=${tree}`]);
    // Where this host is in the members' network.
    server = await startImageServer(tree, lab.member(1).ipAddress.replace(/\d+$/, '1'));
    const { apiVersion, kind } = imageRemotes;
    await cluster().apply({ apiVersion, kind, metadata: { name: 'ours' }, spec: { url: server.url } });
    await mkdir(path.join(directory, '.kube'), { recursive: true });
    await copyFile(kubectlEnv['KUBECONFIG'] ?? '', path.join(directory, '.kube', 'config'));
  });

  for (const { line, prints, code = 0 } of session) {
    it(`muster ${line}`, async () => {
      const [program, ...first] = musterProgram();
      const { PATH } = process.env;
      const { directory } = cluster();
      const env = { PATH, HOME: directory };
      const result = await tryCommand(program, [...first, ...line.replaceAll('~', directory).split(' ')], {
        env,
        timeoutMs: clusterTimeoutMs,
      });
      assert.match(result.stdout + result.stderr, prints);
      assert.equal(result.code, code);
    });
  }
});
