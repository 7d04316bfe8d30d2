import { Command, type OutputConfiguration, Option } from 'commander';
import { readVersion } from '../../base/release-root.ts';
import { warningPrinter } from '../shared/warning-printer.ts';
import { addAdoptCommands } from './adopt-commands.ts';
import { addAuditCommand } from './audit-commands.ts';
import { addPolicyCommands } from './policy-commands.ts';
import { addAuthCommands } from './auth-commands.ts';
import { addBackupCommands } from './backup-commands.ts';
import { addCloudCommands } from './cloud-commands.ts';
import { addClusterCommands } from './cluster-commands.ts';
import { addCompletionCommands } from './completion-commands.ts';
import { addConfigCommands } from './config-commands.ts';
import { addFileCommands } from './file-commands.ts';
import { addGitCommands } from './git-commands.ts';
import { addHostCommands } from './host-commands.ts';
import { addImageCommands } from './image-commands.ts';
import { addHelpCommands } from './help-commands.ts';
import { addInitCommand, addJoinCommand, addSetupCommand, dataDirOption } from './joining-commands.ts';
import { addInstanceCommands } from './instance-commands.ts';
import { addClusterOption } from './link-commands.ts';
import { addNetworkCommands } from './network-commands.ts';
import { addPlanCommand } from './plan-commands.ts';
import { addProfileCommands } from './profile-commands.ts';
import { addProjectCommands, addProjectFlags } from './project-commands.ts';
import { addReplicatorCommands } from './replication-commands.ts';
import { addRolloutCommands } from './rollout-commands.ts';
import { addMoveCommands } from './move-commands.ts';
import { addSnapshotCommands } from './snapshot-commands.ts';
import { addSessionCommands } from './session-commands.ts';
import { addStorageCommands } from './storage-commands.ts';
import { addStrayCommands } from './stray-commands.ts';
import { addTrashCommands } from './trash-commands.ts';
import { addUiCommand } from './ui-commands.ts';
import { lazyAction, lazyClusterAction, namespaceOption } from './flags.ts';
import { addStdinValueHooks } from './input-hooks.ts';

/** Builds the commands of `muster`. `output` redirects their help and errors, which go to the terminal by default. */
export function buildProgram(output: OutputConfiguration = {}): Command {
  const program = new Command('muster')
    .description('Manage a Muster cluster. Use kubectl for anything that has no command here.')
    .option(
      '--kubeconfig <file>',
      "kubeconfig file; default: KUBECONFIG, ~/.kube/config, or that of this host's member",
    )
    .version(readVersion())
    .exitOverride();
  program.configureOutput({
    ...output,
    outputError: (text, write) => write(`muster: ${text.replace(/^error: /, '')}`),
  });
  addClusterOption(program);
  addStdinValueHooks(program);
  program.hook('preAction', (_program, command) => {
    warningPrinter.command = command.name();
  });
  addInitCommand(program);
  addJoinCommand(program);
  addSetupCommand(program);
  addCloudCommands(program);
  addClusterCommands(program);
  addInstanceCommands(program);
  addSnapshotCommands(program);
  addMoveCommands(program);
  addReplicatorCommands(program);
  addProjectCommands(program);
  addStorageCommands(program);
  addNetworkCommands(program);
  addSessionCommands(program);
  addFileCommands(program);
  addImageCommands(program);
  addConfigCommands(program);
  addProfileCommands(program);
  addHostCommands(program);
  addAdoptCommands(program);
  addPlanCommand(program);
  addGitCommands(program);
  addRolloutCommands(program);
  addAuthCommands(program);
  addPolicyCommands(program);
  addAuditCommand(program);
  addUiCommand(program);
  addStrayCommands(program);
  addTrashCommands(program);
  addKubeconfigCommands(program);
  addDoctorCommand(program);
  addSupportCommand(program);
  addExplainCommands(program);
  addBackupCommands(program);
  program
    .command('version')
    .description('print the version of this program')
    .action(() => {
      console.log(readVersion());
    });
  addProjectFlags(program);
  addCompletionCommands(program);
  addHelpCommands(program);
  return program;
}

function addKubeconfigCommands(program: Command): void {
  program
    .command('kubeconfig')
    .description('manage the kubeconfig')
    .command('refresh')
    .description("update the members' addresses in the kubeconfig")
    .action(lazyAction(async () => (await import('../kubeconfig.ts')).refreshKubeconfig));
}

function addExplainCommands(program: Command): void {
  const explain = program.command('explain').description("explain the cluster's decisions");
  explain
    .command('placement <instance>')
    .description('list each member with the reason why it was or was not chosen')
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await import('../explain.ts')).explainPlacement));
  explain
    .command('loss [member]')
    .description(
      'show what would happen to each instance if a member failed; by default for each member in turn',
    )
    .option('--failure-domain <name>', 'all members of this failure domain fail at once')
    .addOption(
      new Option('-o, --output <form>', 'output format').choices(['table', 'json', 'yaml']).default('table'),
    )
    .addHelpText(
      'after',
      '\nExit code: 0 all instances survive, 3 some stay down, 4 a spec.mustSurvive is not met, 5 the quorum is lost.',
    )
    .action(
      lazyClusterAction(async () => (await import('../explain-member-failure.ts')).explainMemberFailure),
    );
}

function addDoctorCommand(program: Command): void {
  program
    .command('doctor')
    .description('diagnose this host and the cluster, and suggest fixes')
    .addOption(dataDirOption())
    .addOption(
      new Option('-o, --output <form>', 'output format').choices(['table', 'json', 'yaml']).default('table'),
    )
    .option('--vm', 'also boot a tiny VM on this host, move it live to another member, and delete it')
    .option('--bios', 'like --vm, but boot the VM with a BIOS instead of UEFI')
    .addHelpText('after', '\nExit code: 0 no problems, 1 errors, 3 warnings only.')
    .action(lazyAction(async () => (await import('../doctor/doctor.ts')).runDoctor));
}

function addSupportCommand(program: Command): void {
  program
    .command('support-bundle [file]')
    .description(
      "write a tar file for troubleshooting, without secrets: versions, findings, objects, events, metrics and this host's log",
    )
    .addOption(dataDirOption())
    .action(lazyAction(async () => (await import('../support-bundle/support-bundle.ts')).writeSupportBundle));
}
