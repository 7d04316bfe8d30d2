/** Commands from `lxc`, `docker` and `kubectl` that Muster lacks, each with its closest equivalent. */
const nearestWays: ReadonlyMap<string, string> = new Map([
  ['alias', 'aliases of your shell'],
  ['auth group create', '"muster auth group add GROUP LOGIN", "muster auth grant group:GROUP ROLE"'],
  ['auth group permission', '"muster auth grant group:GROUP ROLE"'],
  ['auth identity', '"muster auth add", "muster auth list", "muster auth revoke"'],
  ['auth identity-provider-group', '"muster auth group map GROUP PROVIDER-GROUP"'],
  ['auth permission', '"muster auth what-can", "muster auth who-can"'],
  ['cluster enable', '"muster init"'],
  ['cluster info', '"muster cluster show MEMBER"'],
  ['config trust', '"muster auth add", "muster auth list", "muster auth revoke"'],
  ['file mount', '"muster file pull" and "muster file push", with --recursive'],
  ['images', '"muster image list"'],
  ['inspect', '"muster info", "muster config show"'],
  ['monitor', '"kubectl get events -A --watch"'],
  ['network attach-profile', '"muster profile device add PROFILE DEVICE nic network=NAME"'],
  ['network detach-profile', '"muster profile device remove PROFILE DEVICE"'],
  ['network list-allocations', '"muster network list-leases NAME", "muster network forward list"'],
  ['network load-balancer', '"muster network forward create" with several targets'],
  ['network peer', '"muster network set NAME peers=OTHER", for both'],
  ['network rename', 'a new network, and "muster config device set"'],
  ['network zone', '"kubectl get networkzones", "kubectl explain networkzone.spec"'],
  ['operation', '"kubectl get events -A"'],
  ['project set', '"kubectl create quota", "kubectl explain restriction.spec"'],
  ['project show', '"kubectl describe namespace NAME"'],
  ['project switch', '"kubectl config set-context --current --namespace=NAME"'],
  ['ps', '"muster list"'],
  ['pull', '"muster image copy docker:NAME"'],
  ['query', '"kubectl get --raw PATH"'],
  ['replicator rename', 'a new replicator, which continues from the existing copies'],
  ['run', '"muster launch"'],
  ['scale', '"kubectl scale instanceset NAME --replicas N"'],
  ['status', '"muster list", "muster cluster list", "muster doctor"'],
  ['storage volume rename', '"muster storage volume move POOL/VOLUME POOL/NEW"'],
  ['warning', '"muster doctor"'],
  ...['apply', 'describe', 'edit', 'explain', 'get', 'patch', 'wait'].map(
    (word) => [word, `"kubectl ${word}"`] as const,
  ),
]);

/** Commands whose usage differs from `lxc`, `incus` or `docker`, each with a hint for a usage error. */
const usageHints: ReadonlyMap<string, string> = new Map([
  ['exec', 'Write -- before a command that has flags of its own: muster exec web -- ls -l'],
  [
    'init',
    'This command makes a host a member. For what "lxc init" does, use "muster launch --no-start" or "muster create".',
  ],
  ['plan', 'Write -f before each file or directory: muster plan -f web.yaml'],
  [
    'snapshot',
    '"muster info INSTANCE" lists them, "muster restore" goes back to one, "muster delete INSTANCE/NAME" deletes it.',
  ],
]);

export function findUsageHint(words: string): string | undefined {
  return usageHints.get(words);
}

/** Returns undefined if there is no close equivalent. */
export function findEquivalentCommand(words: string): string | undefined {
  return nearestWays.get(words.replace(/^volume /, 'storage volume '));
}

/** `-e` is `--ephemeral` to lxc and `--env` to Docker. Only the latter is followed by NAME=VALUE. */
export function expandEphemeralFlag(words: readonly string[]): string[] {
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  return words.map((word, index) =>
    word === '-e' && index < end && !/^(?!-).*=/s.test(words[index + 1] ?? '') ? '--ephemeral' : word,
  );
}
