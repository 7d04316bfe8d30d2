// write-fixture.ts CHECKOUT [backup] [export] [cluster-backup] [pieces] [nfs] [trash] [settings] [volumes] [members] [declared] [policies] [fleet]: see test/fixtures/releases/README.md.
import { existsSync } from 'node:fs';
import { cp, mkdir, rm, symlink } from 'node:fs/promises';
import path from 'node:path';

import { createFixtureHost, startFixtureNfs } from '../test/support/members/fixture-host.ts';
import { runCommand } from './lab/run-command.ts';
import { root } from './root.ts';

/** Each writes its files into `out`, while the instance is stopped and has no BusyBox. */
const formats: Readonly<Record<string, string>> = {
  backup: 'kubectl get --raw /muster/v1/backup >backup.tar; gzip -9n <backup.tar >out/backup.tar.gz',
  export: 'muster snapshot web first; muster export web out/export.tar',
  'cluster-backup': `
    mkdir backups
    muster backup create nightly "$PWD/backups" --member n1 --key-file out/backup.key
    muster backup run nightly
    tar -cJf out/cluster-backup.tar.xz backups`,
  // The second backup takes pieces and the image from the first, which has expired. The pool is too large to keep.
  pieces: `
    muster storage create cow btrfs size=256MiB
    muster volume create cow pieces --target n1
    files=$(kubectl get storagevolume pieces -o jsonpath={.status.path})
    head -c 9M /dev/zero >"\${files:?}/large"; printf end >>"$files/large"
    mkdir backups
    muster backup create nightly "$PWD/backups" --member n1 --keep 1 --key-file out/backup.key
    muster backup run nightly
    printf start 1<>"$files/large"
    muster backup run nightly
    tar -cJf out/cluster-backup.tar.xz backups
    kubectl delete storagevolume pieces
    muster trash purge --all --yes
    kubectl delete storagepool cow`,
  // A block volume on NFS is a raw disk beside a small file system.
  nfs: `
    muster storage create nas nfs source=127.0.0.1:/export volume.size=16MiB
    muster volume create nas files --target n1
    files=$(kubectl get storagevolume files -o jsonpath={.status.path})
    echo 'on the server' >"\${files:?}/note"
    printf start >disk.raw; truncate -s $((4 * 1024 * 1024 - 3)) disk.raw; printf end >>disk.raw
    muster volume import nas disk.raw raw
    muster volume snapshot nas raw first
    sync`,
  trash: `
    muster volume create local erased --target n1
    files=$(kubectl get storagevolume erased -o jsonpath={.status.path})
    echo 'in the trash' >"\${files:?}/note"
    muster volume snapshot local erased first
    kubectl delete storagevolume erased
    kubectl wait --for=condition=Ready trashitems --all`,
  settings: `
    muster config set web limits.memory=96MiB
    muster snapshot web tuned
    muster config unset web limits.memory
    muster launch --no-start tiny worker </dev/null
    kubectl patch instance worker --type merge -p '{"spec":{"boot":{"after":["web"]}}}'
    grant='"instances":["default/web"],"instanceUID":"'$(kubectl get instance web -o jsonpath={.metadata.uid})'"'
    kubectl patch network shopnet --type merge -p '{"spec":{"grants":[{'$grant',"routes":["10.202.0.0/24"]}]}}'
    kubectl patch cluster cluster --type merge \\
      -p '{"spec":{"tunnelEncryption":"wireguard","hostAccess":[{'$grant',"nesting":true}]}}'
    kubectl wait --for=jsonpath={.status.wireGuardKey} member/n1 --timeout=60s
    kubectl get cluster/cluster member/n1 network/shopnet instance/worker snapshot/web.tuned -o json >out/settings.json`,
  volumes: `
    muster volume create local data --target n1
    files=$(kubectl get storagevolume data -o jsonpath={.status.path})
    echo captured >"\${files:?}/note"
    muster launch --no-start tiny db </dev/null
    muster volume attach local data db /srv
    muster snapshot db whole --with-volumes
    muster export db out/export.tar --with-volumes
    echo later >"$files/note"`,
  // The other members have not joined, and n1 lacks its disk, so the fixture has no loop file.
  members: `
    create() { echo '{"apiVersion":"muster.dev/v1alpha1","kind":"'$1'","metadata":{"name":"'$2'"},"spec":'$3'}' | kubectl create -f -; }
    create Member n2 '{"address":"127.0.0.2:8443","roles":["event-hub"]}'
    create Member n3 '{"address":"127.0.0.3:8443","roles":["witness"]}'
    create StoragePool sized '{"driver":"btrfs","members":[{"name":"n1","source":"/dev/absent"},{"name":"n2","size":"2GiB"}]}'`,
  // A promotion overrules one manifest, and a TTL leaves the tombstone of the other.
  declared: `
    echo '{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"site","labels":{"muster.dev/replica-mode":"standby"}}}' >out/site.json
    echo '{"apiVersion":"muster.dev/v1alpha1","kind":"Operation","metadata":{"name":"once"},"spec":{"action":"ForceStop","of":{"kind":"Instance","name":"web"},"ttlSecondsAfterFinished":0}}' >out/once.json
    kubectl apply --server-side -f out/site.json -f out/once.json
    muster project promote-replica site --force
    kubectl wait --for=delete operation/once --timeout=60s`,
  // With `web`, these are two disks more than one repository takes.
  fleet: `
    for n in $(seq 10 42); do muster volume create local v$n --target n1; done
    files=$(kubectl get storagevolume v42 -o jsonpath={.status.path})
    echo 'in the second repository' >"\${files:?}/note"
    mkdir backups
    muster backup create nightly "$PWD/backups" --member n1 --key-file out/backup.key
    muster backup run nightly
    tar -cJf out/cluster-backup.tar.xz backups
    kubectl delete storagevolumes --all
    muster trash purge --all --yes`,
  policies: `
    kubectl apply -f release/examples/policies/owner-label.yaml
    kubectl annotate namespace default muster.dev/skip-trash=true
    kubectl patch instance web --type merge -p '{"spec":{"expiresAt":"2126-01-01T00:00:00Z"}}'`,
};

// The image has only links to BusyBox. The binary is added to the disk for as long as the instance runs.
const fillMember = `
  mkdir -p out rootfs/{bin,sbin,dev,proc,sys,run,tmp}
  cp -r release/images/busybox/. rootfs
  for name in bin/{sh,cat,stat,hostname} sbin/{init,udhcpc,ip}; do ln -s /bin/busybox "rootfs/$name"; done
  sed -i /getty/d rootfs/etc/inittab
  printf 'architecture: %s\\ncreation_date: 0\\n' "$(uname -m)" >metadata.yaml
  musterd init --data-dir "$DIR" --name n1 --address 127.0.0.1:8443 --no-run
  imports=$DIR/import/default
  grep -q import/NAMESPACE release/crds/image.yaml || imports=$DIR/import
  mkdir -p "$imports"
  tar -cJf "$imports/tiny.tar.xz" metadata.yaml rootfs
  start_member
  until kubectl get profile default && kubectl apply -f objects.yaml; do sleep 1; done
  kubectl wait --for=jsonpath={.status.state}=Stopped instance/web --timeout=60s
  disk=$(echo "$DIR"/pools/local/instances/*/rootfs)
  base=$(stat -c %u "$disk/bin")
  mkdir "$disk/kept"; echo precious >"$disk/kept/file"; ln "$disk/kept/file" "$disk/kept/hard"; ln -s file "$disk/kept/soft"
  chown -hR "$base:$base" "$disk/kept"; chown "$((base + 1000)):$((base + 50))" "$disk/kept/file"; chmod 4750 "$disk/kept/file"
  cp /bin/busybox "$disk/bin"
  kubectl patch instance web --type merge -p '{"spec":{"running":true}}'
  until grep -s 10.201.0 "$DIR/networks/shopnet/dnsmasq.leases"; do sleep 1; done
  cut -d' ' -f2,3 "$DIR/networks/shopnet/dnsmasq.leases" >out/lease.txt
  kubectl patch instance web --type merge -p '{"spec":{"running":false}}'
  kubectl wait --for=jsonpath={.status.state}=Stopped instance/web --timeout=60s
  rm "$disk/bin/busybox"`;

const saveMember = `
  kubectl get -f objects.yaml -o json >out/objects.json
  stop_member
  findmnt -rno TARGET | { grep "^$DIR/" || true; } | sort -r | xargs -r -n1 umount --lazy
  tar --numeric-owner --xattrs --sparse -cJf out/member.tar.xz muster
  [ ! -d nas ] || tar --numeric-owner --sparse -cJf out/nfs-export.tar.xz nas/exported`;

const [checkout, ...wanted] = process.argv.slice(2);
if (
  checkout === undefined ||
  !existsSync(path.join(checkout, '.git')) ||
  wanted.some((name) => !(name in formats))
) {
  console.error(`usage: node scripts/write-fixture.ts CHECKOUT [${Object.keys(formats).join('] [')}]`);
  process.exit(2);
}
const fixtures = path.join(root, 'test/fixtures/releases');
const commit = (await runCommand('git', ['-C', checkout, 'rev-parse', '--short=8', 'HEAD'])).trim();
await using host = await createFixtureHost({
  muster: [process.execPath, '/var/opt/release/src/cli/main.ts'],
  musterd: [process.execPath, '/var/opt/release/src/daemon/main.ts'],
});
await copyRelease(path.resolve(checkout), path.join(host.directory, 'release'));
await cp(path.join(fixtures, 'objects.yaml'), path.join(host.directory, 'objects.yaml'));
if (wanted.includes('nfs')) await startFixtureNfs(host);
await host.run([fillMember, ...wanted.map((name) => formats[name]), saveMember].join('\n'));
await rm(path.join(fixtures, commit), { recursive: true, force: true });
await cp(path.join(host.directory, 'out'), path.join(fixtures, commit), { recursive: true });
console.log(`wrote test/fixtures/releases/${commit}`);

/** Changes two constants, so that certificates and trash items last a hundred years, and the fixture does not expire. */
async function copyRelease(from: string, to: string): Promise<void> {
  await mkdir(to);
  await symlink(path.join(from, 'node_modules'), path.join(to, 'node_modules'));
  const script = `
    cd "$0"; cp -a --parents package.json src crds manifests examples images build/muster-* "$1"
    sed -i 's/validityMs = 3_650 /validityMs = 36_500 /' $(grep -rl 'validityMs = 3_650 ' "$1/src")
    find "$1/src" -name build-item.ts -exec sed -i 's/retentionHours . 3_600_000/36_500 * 86_400_000/' {} +`;
  await runCommand('sh', ['-ec', script, from, to]);
}
