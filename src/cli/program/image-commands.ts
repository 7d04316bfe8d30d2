import { type Command, Option } from 'commander';
import {
  addListCommand,
  addNamespacedCommand,
  lazyAction,
  lazyClusterAction,
  formatOption,
  listOption,
  maxTimeoutMs,
  namespaceOption,
  outputOption,
} from './flags.ts';

const help = `
Refer to an image by its name or a prefix of its fingerprint; images:debian/13 is an image of the remote "images".`;

const load = () => import('../image/images.ts');

const forceHelp =
  'also if it is in use: it is deleted after its last instance, and new instances cannot use it';

/** Adds the commands that correspond to `lxc image`, and to the image-related part of `lxc remote`. */
export function addImageCommands(program: Command): void {
  const image = program.command('image').description('manage images').addHelpText('after', help);
  addNamespacedCommand(
    image,
    'list [words...]',
    'list images, or those of a remote: muster image list images: debian arch=amd64',
  )
    .alias('ls')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyClusterAction(async () => (await load()).listImages, maxTimeoutMs));
  addNamespacedCommand(image, 'show <image>', 'show the details of an image')
    .alias('info')
    .action(lazyClusterAction(async () => (await load()).showImage));
  image
    .command('import <file> [rootfs]')
    .description('import an image from files or a URL: one tarball, or the metadata and the root file system')
    .addOption(new Option('--alias <name>', 'name of the image; default: derived from the file name'))
    .option('--vm', 'import a VM image; a plain qcow2 or raw disk is enough')
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await import('../image/import.ts')).importOneImage, maxTimeoutMs));
  image
    .command('copy <image> [name]')
    .description('copy an image from a remote, or under another name')
    .option('--vm', 'use the VM image')
    .option('--auto-update', "keep it updated to the remote's newest version")
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).copyOneImage, maxTimeoutMs));
  addNamespacedCommand(image, 'refresh <image>', "update an image to its remote's newest version").action(
    lazyClusterAction(async () => (await import('../image/refresh.ts')).refreshImage, maxTimeoutMs),
  );
  image
    .command('build <system> [file]')
    .description("build an image with systemd from Debian's packages: muster image build debian/13")
    .addOption(listOption('--package <name>', 'an additional package to install'))
    .option('--vm', 'build a VM image: a qcow2 disk with kernel, signed boot loader and cloud-init')
    .option('--mirror <url>', 'the Debian mirror')
    .action(lazyAction(async () => (await import('../image/build.ts')).buildImage));
  image
    .command('delete <images...>')
    .alias('rm')
    .description('delete unused images')
    .option('-f, --force', forceHelp)
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).deleteImages));
  addExportCommand(image);
  addAliasCommands(image);
  addRemoteCommands(program);
}

function addExportCommand(image: Command): void {
  addNamespacedCommand(
    image,
    'export <image> [file]',
    'export an image to FILE for "muster image import"; separate metadata goes to FILE.meta',
  ).action(lazyClusterAction(async () => (await import('../image/export.ts')).exportImage, maxTimeoutMs));
}

function addAliasCommands(image: Command): void {
  const alias = image.command('alias').description('manage image aliases');
  alias
    .command('create <name> <image>')
    .addOption(namespaceOption())
    .description('add an alias to an image')
    .action(lazyClusterAction(async () => (await load()).createAlias, maxTimeoutMs));
  alias
    .command('delete <image>')
    .alias('rm')
    .description('remove an alias from an image that has another name')
    .option('-f, --force', forceHelp)
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).deleteAlias));
}

function addRemoteCommands(program: Command): void {
  const loadRemotes = () => import('../remote.ts');
  const remote = program.command('remote').description('manage image servers');
  addListCommand(remote, 'list them').action(
    lazyClusterAction(async () => (await loadRemotes()).listRemotes),
  );
  remote
    .command('add <name> <url>')
    .description('add a simplestreams server or a registry, for all namespaces')
    .addOption(new Option('--protocol <protocol>', 'oci for a registry').choices(['simplestreams', 'oci']))
    .action(lazyClusterAction(async () => (await loadRemotes()).addRemote));
  remote
    .command('remove <remote>')
    .alias('rm')
    .description('remove a remote, and keep its images')
    .action(lazyClusterAction(async () => (await loadRemotes()).removeRemote));
}
