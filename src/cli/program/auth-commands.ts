import { type Command, Option } from 'commander';
import { addListCommand, addNamespacedCommand, lazyAction, lazyClusterAction, listOption } from './flags.ts';

/** `muster auth …`: logins for users and programs, and their permissions, as shorthand for RBAC objects. */
export function addAuthCommands(program: Command): void {
  const load = () => import('../auth/auth.ts');
  const auth = program.command('auth').description('manage logins and roles');
  auth
    .command('add <name>')
    .description('create a login, and print its kubeconfig')
    .addOption(listOption('-g, --group <user-group>', 'add the user to this group'))
    .option('--expires <duration>', 'lifetime of the certificate, such as 8H, 90d or 1y', '1y')
    .option('--description <text>', 'a description')
    .option('--renew', 'issue another certificate for an existing login; the others stay valid')
    .action(lazyAction(async () => (await load()).addIdentity));
  addListCommand(auth, 'list the logins').action(
    lazyClusterAction(async () => (await load()).listIdentities),
  );
  addGrantCommands(auth);
  addGroupCommands(auth);
  addQuestions(auth);
}

const subjects = '\nWHO is a user, group:NAME or serviceaccount:NAMESPACE/NAME.';
const roles = `${subjects}

ROLE       --instance                 --namespace                      --cluster-wide
viewer     reads it                   reads all but secrets            reads all but secrets
user       shell, console, files
operator   also starts and stops it   creates and changes objects      instances everywhere, evacuation
manager    also changes, deletes it   also grants, reads the audit     also namespaces, limits, pools, networks, audit
admin                                                                  everything`;

function addGrantCommands(auth: Command): void {
  const load = () => import('../auth/grants.ts');
  const placed = (command: Command): Command =>
    command
      .option('-n, --namespace <namespace>', 'in this namespace')
      .option('--instance <instance>', 'for this instance only')
      .option('--cluster-wide', 'in the whole cluster')
      .addHelpText('after', roles);
  placed(auth.command('grant <who> <role>'))
    .description('grant a role in the cluster, a namespace or an instance')
    .action(lazyClusterAction(async () => (await load()).grantRole));
  placed(auth.command('revoke <who> [role]'))
    .alias('rm')
    .description('revoke a role; without a role, immediately revoke all certificates of a login')
    .action(lazyClusterAction(async () => (await load()).revoke));
}

function addGroupCommands(auth: Command): void {
  const load = () => import('../auth/groups.ts');
  const group = auth
    .command('group')
    .description('manage user groups; a group exists as soon as something refers to it');
  group
    .command('list')
    .alias('ls')
    .description('list the groups with their users and roles')
    .action(lazyClusterAction(async () => (await load()).listGroups));
  for (const [usage, description, act] of [
    ['add <user-group> <login>', 'add a login to a group', 'addToGroup'],
    ['remove <user-group> <login>', 'remove a login from a group', 'removeFromGroup'],
    [
      'map <user-group> <provider-group>',
      'map a group of the OpenID Connect provider to a group',
      'mapGroup',
    ],
    ['unmap <user-group> <provider-group>', 'remove such a mapping', 'unmapGroup'],
  ] as const) {
    group
      .command(usage)
      .description(description)
      .action(lazyClusterAction(async () => (await load())[act]));
  }
}

function addQuestions(auth: Command): void {
  const load = () => import('../auth/questions.ts');
  const output = (...forms: readonly string[]): Option =>
    new Option('-o, --output <form>', 'output format')
      .choices(['table', ...forms, 'json', 'yaml'])
      .default('table');
  addNamespacedCommand(
    auth,
    'who-can <verb> <resource> [name]',
    'show who may do something, and through which role: "delete instance web", "create instances/exec", "get /metrics"',
  )
    .option('-A, --all-namespaces', 'check all namespaces')
    .addOption(output())
    .action(lazyClusterAction(async () => (await load()).printWhoCan));
  auth
    .command('what-can <who>')
    .description("show a subject's roles, including those of its groups; with -o wide, every permission")
    .option('-n, --namespace <namespace>', 'only roles that apply in this namespace')
    .addOption(
      listOption(
        '-g, --group <user-group>',
        'assume membership in this group, as if from an identity provider',
      ),
    )
    .addOption(output('wide'))
    .addHelpText('after', subjects)
    .action(lazyClusterAction(async () => (await load()).printWhatCan));
}
