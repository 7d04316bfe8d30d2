// Shell scripts that fill a volume and change it at random.
import type { Random } from '../../proof/random.ts';

const write = (file: string, atKiB: number, bytes: number): string =>
  `head -c ${bytes} /dev/urandom | dd of=${file} bs=64K seek=${atKiB}K oflag=seek_bytes conv=notrunc status=none`;

/** On btrfs, `large/nocow` is written in place, as the disk of a VM is. */
export const fillScript = `
mkdir -p large tree/a/deep tree/b tree/c odd
for dir in a a/deep b c; do head -c 150K /dev/urandom | split -b 5000 - tree/$dir/; done
touch large/nocow; chattr +C large/nocow 2>/dev/null || :
head -c 13M /dev/urandom >>large/nocow; head -c 9000001 /dev/urandom >large/plain
truncate -s 30M large/sparse; ${write('large/sparse', 4_090, 20_000)}
cd odd; head -c 99K /dev/urandom >"$(printf 'not\\377utf8 %%41:\\n')"; echo x >${'n'.repeat(255)}; : >empty
ln -s "$(printf '\\376%0200d' 0)" link; mkfifo pipe; echo twin >first; ln first second; truncate -s 1M hole
echo old >ancient; touch -d '1960-01-01 00:00:00.25' ancient; chown 33:44 ancient; chmod 4750 ancient
echo x >capable; setcap cap_net_raw=ep capable; setfattr -n 'user.a=b%c' -v 0x00ff0a capable
`;

/** Everything that a copy must keep. */
export const describeScript = `
{ find . ! -type d -printf '%p %y %m %U:%G %n %s %T@ %l\\n' -o -printf '%p %m %U:%G %T@\\n'
  find . -type f -exec cksum {} +; getcap odd/capable; } | LC_ALL=C sort
find . -type f -print0 | LC_ALL=C sort -z | xargs -0 getfattr -d -e hex
`;

export function drawEdits(random: Random, count: number): string {
  const number = (): number => random.between(0, 1e6);
  const pick = (filter: string): string =>
    `$(find tree -mindepth 1 ${filter} | sort | awk '{ all[NR - 1] = $0 } END { print all[${number()} % NR] }')`;
  const small = (): string => `f=${pick('-type f')}`;
  const large = (): string => `f=large/${random.pick(['nocow', 'plain', 'sparse'])}`;
  const at = (): number => 4 * random.between(0, 2_000);
  const keepingTime = (script: string): string => `t=$(stat -c %.9Y $f); ${script}; touch -d @$t $f`;
  const edits = [
    () => `${small()}; ${keepingTime(write('$f', 0, 10))}`,
    () => `${small()}; head -c ${random.between(10, 90_000)} /dev/urandom >$f`,
    () => `${small()}; rm $f`,
    () => `${small()}; ln $f tree/link${number()}`,
    () => `${small()}; cp -p $f new; echo >>new; mv new $f`,
    () => `${small()}; chown 7:8 $f; setfattr -n user.note -v ${number()} $f`,
    () => `${small()}; rm $f; mkdir $f; echo ${number()} >$f/inner`,
    () => `mv ${pick('-type d')} tree/dir${number()}`,
    () => `${large()}; ${keepingTime(write('$f', at(), random.between(1, 99_000)))}`,
    () => `f=large/nocow; ${keepingTime(write('$f', at(), 4_096))}`,
    () => `${large()}; ${keepingTime(`fallocate -p -o ${at()}K -l ${random.between(1, 5_000)}K $f`)}`,
    () => `${large()}; truncate -s ${random.between(9e6, 14e6)} $f`,
    () => 'mv large/plain new; mv large/sparse large/plain; mv new large/sparse',
  ];
  return random
    .shuffle(edits)
    .slice(0, count)
    .map((draw) => draw())
    .join('\n');
}
