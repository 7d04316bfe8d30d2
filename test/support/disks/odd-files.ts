import { runCommand } from '../../../scripts/lab/run-command.ts';
import { minimalEnv } from '../minimal-env.ts';

/** What a careless copy loses. It is in the directory `odd` of this one. */
export async function writeOddFiles(directory: string): Promise<void> {
  const script = `
    mkdir -p "$0/odd" && cd "$0/odd"
    long=$(printf 'long%.0s' $(seq 50))
    echo owned >owned; chown 1000:2000 owned; chmod 4750 owned
    ln owned twin
    mkdir "$long"; echo deep >"$long/$long"; ln "$long/$long" zlink; ln -s "$long/$long" pointer
    echo latin >"$(printf 'caf\\351')"; echo utf >"$long/größe"; echo latin >"$long/$(printf '\\377\\376')"
    ln -s /etc/shadow outward
    mkfifo pipe
    : >empty
    echo able >able; setcap cap_net_raw+ep able; setfattr -n user.note -v 0x000aff3d able
    mkdir shared; echo early >shared/early; setfacl -m u:33:r-x,g:adm:r--,d:u:34:rwx shared
    truncate --size=64M holes; echo middle | dd of=holes bs=1 seek=30000001 conv=notrunc status=none
    for at in 1 2 3 4 5 6 7; do echo "$at" | dd of="$long/sieve" bs=64k seek=$at conv=notrunc status=none; done
    seq 200000 >large
    find . -exec touch -h -d @1500000000 {} +`;
  await runCommand('sh', ['-ec', script, directory]);
}

/** All that can be said of those files, but for how much room they take: only whether that is little. */
export async function describeOddFiles(directory: string): Promise<string> {
  const script = `
    cd "$0/odd"
    find . ! -type d -printf '%p %y %m %U:%G %n %s %T@ %l\\n' -o -printf '%p %m %U:%G %T@\\n' | sort
    find . -type f -exec cksum {} + | sort
    find . -print0 | sort -z | xargs -0 getfattr -h -d -e hex -m "$1"
    [ "$(stat -c %b holes)" -gt 100 ] || echo sparse`;
  const attributes = '^(user|system|security.capability)';
  const env = { ...minimalEnv, LC_ALL: 'C' };
  return runCommand('sh', ['-ec', `{ ${script}; } | cat -v`, directory, attributes], { env });
}
