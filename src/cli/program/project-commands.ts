import { type Command, Option } from 'commander';
import { instanceCommandMs } from '../instance/shared/wait-for-instance.ts';
import { addListCommand, lazyClusterAction, noWaitOption } from './flags.ts';
import { addReplicaModeCommands } from './replication-commands.ts';
import { acceptStdinDocument } from './input-hooks.ts';

/** `lxc project …`. A project is a namespace. */
export function addProjectCommands(program: Command): void {
  const load = () => import('../project.ts');
  const project = program.command('project').description('manage namespaces, which LXD calls projects');
  addListCommand(project, 'list the namespaces').action(
    lazyClusterAction(async () => (await load()).listProjects),
  );
  acceptStdinDocument(
    'Namespace',
    project.command('create <name>'),
    'Standard input can hold the project as "lxc project show" prints it.',
  )
    .description('create a namespace with its own profile "default"')
    .action(lazyClusterAction(async () => (await load()).createProject));
  project
    .command('delete <namespace>')
    .alias('rm')
    .description('delete a namespace that has no instances or volumes, with everything else in it')
    .option('-f, --force', 'also delete its instances and volumes, with their data')
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).deleteProject, instanceCommandMs));
  addReplicaModeCommands(project);
}

/** Adds LXD's `--project` as an alias wherever a command takes `--namespace`. */
export function addProjectFlags(command: Command): void {
  for (const below of command.commands) addProjectFlags(below);
  const flags = command.options.map(({ long }) => long);
  if (!flags.includes('--namespace') || flags.includes('--project')) return;
  command
    .addOption(new Option('--project <namespace>').hideHelp())
    .on('option:project', (name: string) => command.setOptionValue('namespace', name));
}
