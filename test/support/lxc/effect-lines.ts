import { split, type Section } from './command-lines.ts';

/**
 * Lines whose effects are compared, not their messages. `cli` is `lxc`, and then `muster`; `lxc` itself only prepares and
 * looks. After each line, the test lists the client's directory, and `/work` in each running instance.
 * A line may end with the subcommand under which `docs/coming-from/lxd.md` names its difference.
 */
export const effectSections: readonly Section[] = [
  {
    name: 'pushed files',
    lines: split(String.raw`
      cli launch box f1; lxc exec f1 -- sh -c 'mkdir -p /work/www; echo old >/work/www/index.html'
      mkdir -p site/css site/empty; echo new >site/index.html; echo a >site/css/a; echo b >site/.hidden; ln -s index.html site/link
      chmod 750 site; chmod 640 site/index.html; cd site; cli file push -r . f1/work/www/
      lxc exec f1 -- mkdir /work/slash; cd site; cli file push -r ./ f1/work/slash/
      cli file push -r site f1/work/
      lxc exec f1 -- rm -r /work/site; cli file push -r site/ f1/work
      lxc exec f1 -- rm -r /work/site; cli file push -r site/. f1/work/
      cd site; cli file push -r css/a index.html f1/work/
      cli file push site/index.html f1/work/one
      cli file push site/index.html f1/work/two --mode 600 --uid 5 --gid 6
      cli file push site/css/a f1/work/two
      cli file push site/index.html site/css/a f1/work/www/
      cli file push site/link f1/work/followed
      cli file push site/index.html f1/work/a/b/c
      cli file push -p site/index.html f1/work/a/b/c
      cli file push site f1/tmp/plain
      cli file push absent f1/work/absent
      echo piped | cli file push - f1/work/piped --mode 600
      echo piped | cli file push - f1/work/open # differs: file push -
      cli file delete f1/work/one
      cli file delete f1/work/one
      cli file delete f1/work/site`),
  },
  {
    name: 'pulled files',
    lines: split(String.raw`
      mkdir in; cli file pull f1/work/two in/two
      cli file pull f1/work/index.html in
      cli file pull f1/work/index.html f1/work/piped in/
      echo longer text >in/old; chmod 644 in/old; cli file pull f1/work/two in/old
      cli file pull f1/work/site/link in/followed # differs: file pull
      cli file pull f1/work/site in/plain
      cli file pull -r f1/work/www in # differs: file pull -r
      lxc exec f1 -- rm /work/site/link; cli file pull -r f1/work/site in
      mkdir slash; cli file pull -r f1/work/site/ slash/
      cli file pull -r f1/work/site missing # differs: file pull -r
      cli file pull -p f1/work/two x/y/z
      cli file pull f1/work/absent in/absent
      rm -rf ./*; lxc exec f1 -- sh -c 'rm -r /work; mkdir /work'`),
  },
  {
    name: 'commands',
    lines: split(String.raw`
      run exec f1 -- sh -c 'exit 7'
      run exec f1 -- no-such-program 2>/dev/null
      run exec f1 --env A=b --cwd /work -- sh -c 'echo $A $HOME $USER >env; umask >>env; pwd'
      lxc exec f1 -- chmod 777 /work; run exec f1 --user 33 --group 44 -- touch /work/owned
      echo piped | run exec f1 -- sh -c 'cat >/work/stdin'
      cli exec absent -- true
      cli config set f1 environment.COLOR=blue user.note='a b'; lxc config get f1 user.note
      cli restart f1 --force; lxc exec f1 -- sh -c 'echo $COLOR'
      cli config set f1 limits.memory=128MiB limits.cpu=1; lxc config get f1 limits.memory
      cli config unset f1 user.note; lxc config get f1 user.note
      cli config set f1 cloud-init.network-config 'not a map'
      cli config set f1 no.such=key
      cli profile create e1; cli profile set e1 user.a=b; cli profile add f1 e1; lxc config get f1 user.a --expanded
      cli profile delete e1
      cli profile remove f1 e1; cli profile delete e1; lxc profile show e1 2>/dev/null
      cli pause f1; lxc list f1 -c s -f csv
      cli start f1; lxc list f1 -c s -f csv`),
  },
  {
    name: 'snapshots, copies and images',
    lines: split(String.raw`
      cli snapshot f1 good; lxc exec f1 -- rm /work/stdin; cli restore f1 good
      cli snapshot f1 good
      cli copy f1 f2; lxc list f2 -c nsS -f csv # differs: copy
      cli copy f1/good f3; cli start f3; lxc list f3 -c nsS -f csv
      cli delete f3
      cli stop f3 --force; cli rename f3 f4; cli start f4
      cli delete f2 f4 --force; lxc list -c n -f csv
      cli publish f1/good --alias night; cli launch night f5
      cli image export night night; for f in night*; do tar tf $f | grep -E '^(metadata.yaml|rootfs/work/env)$'; done; rm night*
      lxc image export night night >/dev/null; ls; cli image delete night # differs: image delete
      lxc delete --force f5; lxc image delete night >/dev/null 2>&1; cli image import night.tar.gz --alias again; rm night*
      cli launch again f6
      cli delete f1/good; lxc list f1 -c S -f csv
      cli delete --force f1 f6; cli image delete again; lxc list -c n -f csv`),
  },
];

/** `cli` is silent, and reports only success or failure: Muster's messages are its own, and its code for wrong input is 2. */
export function buildEffectScript(program: string, line: string): string {
  return `
run() { ${program} "$@"; }
cli() { run "$@" >/dev/null 2>&1 || { echo "$1 failed"; return 1; }; }
mkdir -p work; cd work
(${line}
)
code=$?
list='find . | sort | while read -r f; do echo $(stat -c "%n %F %a %u:%g" "$f"; [ -L "$f" ] && readlink "$f" || [ -d "$f" ] || [ "$f" = ./night.tar.gz ] || cat "$f"); done'
sh -c "$list"
for name in $(lxc list status=running -c n -f csv); do lxc exec $name -- sh -c "cd /work && $list" </dev/null | sed "s/^/$name: /"; done
exit $code`;
}

/** A difference in the files remains, so it is reported only for the line that has caused it. */
export function listNewDifferences(
  lines: readonly string[],
  wanted: readonly string[],
  found: readonly string[],
  { program, page }: { readonly program: string; readonly page: string },
): readonly string[] {
  let earlier = new Set<string>();
  return lines.flatMap((line, index) => {
    const [left = [], right = []] = [wanted, found].map((all) => all[index]?.split('\n'));
    const differences = new Set([
      ...left.filter((row) => !right.includes(row)).map((row) => `  LXD: ${row}`),
      ...right.filter((row) => !left.includes(row)).map((row) => `  ${program}: ${row}`),
    ]);
    const added = [...differences.difference(earlier)];
    earlier = differences;
    const named = / # differs: (.*)/.exec(line)?.[1];
    if (program === 'muster' && named !== undefined && page.includes(`| \`${named}\``)) return [];
    return added.length === 0 ? [] : [[`$ ${line}`, ...added].join('\n')];
  });
}
