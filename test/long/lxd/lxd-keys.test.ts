import assert from 'node:assert/strict';
import { chownSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { totalmem } from 'node:os';
import path from 'node:path';
import { imageFile } from '../../../scripts/demo/demo-lab.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { clusterTimeoutMs, kubectlPath, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';

describe('long: the keys that LXD profiles use', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'keys', members: 1 });

  /** Runs a shell script, as a user would type it. */
  const attempt = (script: string) => {
    const functions = `muster() { ${musterProgram().join(' ')} "$@"; }; kubectl() { ${kubectlPath} "$@"; }`;
    return tryCommand('sh', ['-ec', `${functions}\n${script}`], {
      env: cluster().kubectlEnv,
      timeoutMs: 150_000,
    });
  };
  const run = async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await attempt(script);
    assert.equal(code, 0, `${script}\n${stderr}`);
    return stdout.trim();
  };
  const refuse = async (script: string, reason: RegExp): Promise<string> => {
    const { code, stderr } = await attempt(script);
    assert.notEqual(code, 0, script);
    assert.match(stderr, reason);
    return stderr;
  };
  const grantAsPrinted = (refusal: string) =>
    run(/"(muster cluster grant [^"]+)"/.exec(refusal)?.[1] ?? 'false');
  const untilPrints = (script: string, want: RegExp) =>
    eventually(script, 90_000, async () => {
      assert.match(await run(script), want);
    });
  const stateOf = (name: string) =>
    `kubectl get instance ${name} --ignore-not-found -o jsonpath={.status.state}`;
  const readStatus = async (name: string) => (await cluster().get(instances, name)).status;

  before(() => run(`muster image import ${imageFile} --alias busybox`));

  it('sets the sysctls of a container, from profiles too, and again when it reboots', async () => {
    await run(`
      muster profile create tuned linux.sysctl.net.ipv4.ip_default_ttl=77 linux.sysctl.kernel.msgmax=4321 limits.memory.swap=false
      muster launch busybox tuned -p default -p tuned -c linux.sysctl.net.ipv4.conf.eth0.arp_ignore=2 \\
        -c linux.sysctl.kernel.domainname=example -c limits.memory=10% -c limits.memory.swap=true -d eth0,user.note=hello`);
    const read = `muster exec tuned -- sh -c 'cd /proc/sys; cat net/ipv4/ip_default_ttl kernel/msgmax net/ipv4/conf/eth0/arp_ignore kernel/domainname'`;
    assert.equal(await run(read), '77\n4321\n2\nexample');
    const before = await readStatus('tuned');
    assert.equal(before?.runsWith?.memoryBytes, Math.floor(totalmem() / 10 / 2 ** 20) * 2 ** 20);
    assert.equal(
      await run('muster config get tuned limits.memory; muster config get tuned limits.memory.swap'),
      '10%\ntrue',
    );
    await attempt('muster exec tuned -- reboot -f');
    await untilPrints(
      `kubectl get instance tuned -o jsonpath={.status.pid}`,
      new RegExp(`^(?!${before.pid}$)\\d+$`),
    );
    assert.equal(await run(read), '77\n4321\n2\nexample');
  });

  it('sets sysctls and intercepts calls for an application container', async () => {
    const program = 'mknod /root/null c 1 3 && cat /proc/sys/net/core/somaxconn >/root/seen; exec sleep 600';
    await run(`muster launch busybox app -c linux.sysctl.net.core.somaxconn=999 -c security.syscalls.intercept.mknod=true \\
      -c "oci.entrypoint=sh -c '${program}'"`);
    await untilPrints('muster exec app -- cat /root/seen', /^999$/);
    await run('muster delete --force app');
  });

  it('reports a changed sysctl as needing a restart, and one that the kernel lacks by name', async () => {
    await run('muster config set tuned linux.sysctl.net.no_such=1');
    assert.match(
      findCondition(await readStatus('tuned'), 'Prepared')?.message ?? '',
      /next start: linux\.sysctl/,
    );
    await run('muster stop --force tuned; muster start --no-wait tuned');
    await untilPrints('muster info tuned', /net\.no_such: the kernel has no such parameter/);
    await run('muster delete --force tuned');
  });

  it('applies keys that give host access only after the grant command printed in the refusal is run', async () => {
    const share = path.join(cluster().directory, "Ann's share");
    mkdirSync(share, { mode: 0o700 });
    chownSync(share, 4_000, 4_001);
    // Its present value, so that the host stays as it is.
    const maps = readFileSync('/proc/sys/vm/max_map_count', 'utf8').trim();
    const refusal = await refuse(
      `muster profile create low linux.kernel_modules=printk linux.sysctl.vm.max_map_count=${maps} \\
        'raw.idmap=uid 4000 1000\ngid 4001 1000' 'raw.lxc=lxc.environment = RAW=yes\n# note\nlxc.cap.drop='
      muster launch busybox low -p default -p low -d "share,type=disk,path=/mnt,source=${share}"`,
      /the kernel module printk, the host's sysctl vm\.max_map_count, the host's uid 4000, the host's gid 4001, raw\.lxc/,
    );
    await grantAsPrinted(refusal);
    await untilPrints(stateOf('low'), /Running/);
    await run('muster exec low --user 1000 --group 1000 -- touch /mnt/mine');
    const { uid, gid } = statSync(path.join(share, 'mine'));
    assert.deepEqual([uid, gid], [4_000, 4_001]);
    assert.match(await run('muster exec low -- cat /proc/1/environ'), /RAW=yes/);
    await run('muster exec low --user 1000 --group 1000 -- touch /tmp/kept');
  });

  it("maps the container's root to a user of the host", async () => {
    await run(
      `muster config set low 'raw.idmap=uid 4000 0\ngid 4001 0' cloud-init.user-data=mine; muster restart --force low`,
    );
    const inside =
      'cat /var/lib/cloud/seed/nocloud-net/user-data; touch /root/own /mnt/root; stat -c " %u:%g" /mnt /dev/fuse';
    assert.equal(await run(`muster exec low -- sh -c '${inside}'`), 'mine 0:0\n 0:0');
  });

  it('maps IDs on a disk that stores them unshifted, too', async () => {
    await run(`muster storage create plain btrfs size=256MiB
      muster cluster grant default/plain uids=4000 gids=4000
      muster launch busybox plain -s plain -c 'raw.idmap=both 4000 0'`);
    assert.equal(
      await run(`muster exec plain -- sh -c 'touch /root/own; head -n 1 /proc/self/uid_map' | xargs`),
      '0 4000 1',
    );
    await run('muster delete --force --purge plain; muster storage delete plain');
  });

  it('names a wrong line of raw.lxc and a missing module, and starts once they are fixed', async () => {
    await refuse("muster config set low 'raw.lxc=no key'", /spec\.raw\.lxc.*is not of the form/);
    await run("muster config set low 'raw.lxc=lxc.apparmor.nothing = unconfined'; muster stop --force low");
    await refuse('muster start low', /does not accept the key lxc\.apparmor\.nothing/);
    await run('muster config unset low raw.lxc; muster cluster grant default/low kernelModules=no_such');
    await refuse(
      'muster config set low linux.kernel_modules=no_such; muster stop --force low; muster start low',
      /loading the kernel module no_such/,
    );
    await run('muster config unset low linux.kernel_modules');
    await untilPrints(stateOf('low'), /Running/);
    assert.equal(await run('muster exec low -- stat -c %u:%g /tmp/kept /root/own'), '1000:1000\n0:0');
    await run('muster delete --force low');
  });

  it('creates harmless device nodes for a container, with the rights of the caller', async () => {
    const inside = (script: string, flags = '') => `muster exec calls ${flags} -- sh -ec '${script}'`;
    await run('muster launch busybox calls');
    await refuse(inside('mknod /root/zero c 1 5'), /not permitted/);
    await run(`muster config set calls security.syscalls.intercept.mknod=true security.syscalls.intercept.setxattr=true
      muster restart --force calls`);
    const create =
      'cd /root; umask 027; mknod zero c 1 5; mknod ../root/console c 5 1; stat -c "%a %u %t:%T" zero console; head -c 3 zero | wc -c';
    assert.equal(await run(inside(create)), '640 0 1:5\n640 0 5:0\n3');
    await refuse(inside('mknod /root/zero c 1 5'), /exists/);
    await refuse(inside('mknod /root/kmsg c 1 11'), /not permitted/);
    await refuse(inside('mknod /root/loop b 7 0'), /not permitted/);
    await refuse(inside('mknod /tmp/null c 1 3', '--user 1000'), /not permitted/);
    await refuse(inside('unshare -Ur mknod /etc/null c 1 3', '--user 1000'), /Permission denied/);
    await run(
      inside(
        'mkdir /root/jail; cp -a /bin /root/jail; ln -s / /root/jail/top; chroot /root/jail /bin/busybox mknod /top/null c 1 3; test -c /root/jail/null',
      ),
    );
  });

  it('marks a directory as opaque, and leaves other attributes to the kernel', async () => {
    const program = path.join(cluster().directory, 'setxattr');
    const source =
      '#include <sys/xattr.h>\nint main(int n, char **v) { return setxattr(v[1], v[2], v[3], 1, 0) != 0; }';
    await run(
      `echo '${source}' | cc -static -x c -o ${program} -; muster file push ${program} calls/bin/setxattr`,
    );
    const set = (words: string, flags = '') => attempt(`muster exec calls ${flags} -- setxattr ${words}`);
    const results = [
      await set('/root trusted.overlay.opaque y'),
      await set('/root user.note y'),
      await set('/root trusted.other y'),
      await set('/tmp trusted.overlay.opaque y', '--user 1000'),
    ];
    assert.deepEqual(
      results.map(({ code }) => code),
      [0, 0, 1, 1],
    );
    const root = `/proc/${(await readStatus('calls'))?.pid}/root/root`;
    assert.match(
      await run(`tar --xattrs --xattrs-include='*' --no-recursion -cf - ${root} | tr -d '\\0'`),
      /trusted\.overlay\.opaque=y/,
    );
    await run('muster delete --force calls');
  });

  it('applies raw.dnsmasq only once it is granted, and keeps serving after an invalid value', async () => {
    const ask = 'muster exec asker -- nslookup -type=a printer.example';
    await run('muster launch busybox asker');
    const refusal = await refuse(
      'muster network set musterbr0 raw.dnsmasq=host-record=printer.example,192.0.2.7',
      /does not allow network musterbr0 raw\.dnsmasq/,
    );
    await grantAsPrinted(refusal);
    await untilPrints(ask, /192\.0\.2\.7/);
    await run('muster restart --force asker');
    await refuse('muster network set musterbr0 raw.dnsmasq=no-such-option', /bad option/);
    assert.match(await run(ask), /192\.0\.2\.7/);
    await run('muster network unset musterbr0 raw.dnsmasq; muster delete --force asker');
  });

  it('reserves memory in percent on the member', async () => {
    await run('muster launch busybox half -c limits.memory=60% --no-start');
    await refuse(
      'muster launch busybox other -c limits.memory=60%',
      /not have enough memory \(needs 60% of it\)/,
    );
    await run('muster config set half limits.memory=10%');
    await untilPrints(stateOf('other'), /Running/);
    await refuse('muster config set half limits.memory=60%', /of memory/);
    await run('muster delete --force half other');
  });

  it('takes snapshots by the schedule of a profile', async () => {
    await refuse('muster profile create often snapshots.schedule=often', /spec\.snapshots\.schedule/);
    await run(
      `muster profile create often 'snapshots.schedule=* * * * *'; muster launch busybox often -p default -p often`,
    );
    await eventually('a snapshot', 150_000, async () => {
      assert.match(await run('kubectl get snapshots -o name'), /often\.auto-/);
    });
    await run('muster delete --force often');
  });

  it('gives cloud-init user.user-data from spec.config', async () => {
    const spec = { image: 'busybox', config: { 'user.user-data': 'older' } };
    const object = { apiVersion: instances.apiVersion, kind: 'Instance', metadata: { name: 'older' }, spec };
    await run(
      `echo '${JSON.stringify(object)}' | kubectl apply -f -; kubectl wait --for=condition=Ready instance/older`,
    );
    assert.equal(await run('muster exec older -- cat /var/lib/cloud/seed/nocloud-net/user-data'), 'older');
    await run('muster delete --force older');
  });

  it('deletes an ephemeral instance when it is stopped or shuts down, but not for a restart or a restore', async () => {
    await run(`muster launch busybox first -e; muster launch -e busybox second -e A=b; muster launch busybox never --ephemeral --no-start
      muster restart --force first; muster snapshot first before; muster restore first before`);
    assert.equal(await run(stateOf('first')), 'Running');
    assert.equal(await run(`muster stop first; ${stateOf('first')}`), '');
    await attempt('muster exec second -- poweroff -f');
    await untilPrints(stateOf('second'), /^$/);
    assert.equal(await run(stateOf('never')), 'Stopped');
  });

  it('follows boot.autostart at a boot of the host, without changing the spec', async () => {
    await run(`muster profile create manual boot.autostart=false; muster launch busybox manual -p default -p manual
      muster launch busybox always -c boot.autostart=true --no-start; muster start never`);
    const specs = 'kubectl get instances manual always -o jsonpath={.items[*].spec}';
    const before = await run(specs);
    await cluster().lab.down();
    await cluster().lab.up(1);
    await untilPrints(['manual', 'always', 'never'].map(stateOf).join(';'), /^StoppedRunning$/);
    assert.equal(await run(specs), before);
    assert.match(findCondition(await readStatus('manual'), 'Running')?.message ?? '', /boot\.autostart/);
    assert.equal(
      await run(`muster start manual; muster stop always; ${stateOf('manual')}; ${stateOf('always')}`),
      'RunningStopped',
    );
  });

  it('keeps an ephemeral instance through a move and an evacuation', async () => {
    await cluster().lab.up(2);
    const parts = `kubectl get storagepool/local network/musterbr0 -o 'jsonpath={.items[*].status.members[*].state}'`;
    await untilPrints(parts, /^(Created ?){4}$/);
    await run(`muster launch busybox mover -e -c boot.host_shutdown_timeout=0 -c cluster.evacuate=stop --target n1
      muster move mover --target n2; muster cluster evacuate n2 --yes`);
    assert.equal(await run(stateOf('mover')), 'Stopped');
    await run('muster cluster restore n2 --yes');
    await untilPrints(stateOf('mover'), /Running/);
    assert.equal(await run(`muster stop --force mover; ${stateOf('mover')}`), '');
  });
});
