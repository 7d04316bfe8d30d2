import { type Command, Option } from 'commander';
import { formatOption, outputOption, does, doesInCluster, listOption, namespaceOption } from './flags.ts';

/** `muster auth …`: logins of people and programs, and what they may do: short words for objects of RBAC. */
export function addAuthCommands(program: Command): void {
  const load = () => import('../commands/auth/auth.ts');
  const auth = program.command('auth').description('who may log in, and do what');
  auth
    .command('add <name>')
    .description('make a login, and print a kubeconfig with its key')
    .addOption(listOption('-g, --group <user-group>', 'a group of the user'))
    .option('--expires <duration>', 'how long the certificate is good, such as 8H, 90d or 1y', '1y')
    .option('--description <text>', 'a note for people')
    .option('--renew', 'another certificate for a login that there is; the others stay good')
    .action(does(async () => (await load()).addIdentity));
  auth
    .command('list')
    .alias('ls')
    .description('list the logins')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await load()).listIdentities));
  addGrantCommands(auth);
  addGroupCommands(auth);
  addQuestions(auth);
}

const subjects = '\nWHO is a user, group:NAME or serviceaccount:NAMESPACE/NAME.';
const roles = `${subjects}

ROLE       --instance                 --namespace                      --cluster-wide
viewer     sees it                    sees all but secrets             sees all but secrets
user       shell, console, files
operator   also starts and stops it   makes and changes all in it      instances everywhere, evacuation
manager    also changes, deletes it   also grants, reads the audit     also namespaces, limits, pools, networks, audit
admin                                                                  everything`;

function addGrantCommands(auth: Command): void {
  const load = () => import('../commands/auth/auth-grants.ts');
  const placed = (command: Command): Command =>
    command
      .option('-n, --namespace <namespace>', 'of this namespace')
      .option('--instance <instance>', 'of this instance alone')
      .option('--cluster-wide', 'of the whole cluster')
      .addHelpText('after', roles);
  placed(auth.command('grant <who> <role>'))
    .description('give somebody a role in the cluster, a namespace or an instance')
    .action(doesInCluster(async () => (await load()).grantRole));
  placed(auth.command('revoke <who> [role]'))
    .alias('rm')
    .description(
      'take a role away; without one, make every certificate of a login void, at once and everywhere',
    )
    .action(doesInCluster(async () => (await load()).revoke));
}

function addGroupCommands(auth: Command): void {
  const load = () => import('../commands/auth/auth-groups.ts');
  const group = auth
    .command('group')
    .description('groups of users; one is there as soon as something names it');
  group
    .command('list')
    .alias('ls')
    .description('list the groups, who is in them, and their roles')
    .action(doesInCluster(async () => (await load()).listGroups));
  for (const [usage, description, act] of [
    ['add <user-group> <login>', 'put a login into a group', 'addToGroup'],
    ['remove <user-group> <login>', 'take a login out of a group', 'removeFromGroup'],
    [
      'map <user-group> <provider-group>',
      'put all of a group of the OpenID Connect provider into a group',
      'mapGroup',
    ],
    ['unmap <user-group> <provider-group>', 'take them out again', 'unmapGroup'],
  ] as const) {
    group
      .command(usage)
      .description(description)
      .action(doesInCluster(async () => (await load())[act]));
  }
}

function addQuestions(auth: Command): void {
  const load = () => import('../commands/auth/auth-questions.ts');
  const output = (...forms: readonly string[]): Option =>
    new Option('-o, --output <form>', 'form of the answer')
      .choices(['table', ...forms, 'json', 'yaml'])
      .default('table');
  auth
    .command('who-can <verb> <resource> [name]')
    .description(
      'who may do this, and by which role: "delete instance web", "create instances/exec", "get /metrics"',
    )
    .addOption(namespaceOption())
    .option('-A, --all-namespaces', 'who may in all of them')
    .addOption(output())
    .action(doesInCluster(async () => (await load()).printWhoCan));
  auth
    .command('what-can <who>')
    .description('the roles of somebody, with those of their groups; with -o wide, every right')
    .option('-n, --namespace <namespace>', 'only what holds there')
    .addOption(
      listOption('-g, --group <user-group>', 'as if in this group too, as an identity provider would say'),
    )
    .addOption(output('wide'))
    .addHelpText('after', subjects)
    .action(doesInCluster(async () => (await load()).printWhatCan));
}
