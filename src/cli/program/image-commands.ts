import { type Command, Option } from 'commander';
import {
  does,
  doesInCluster,
  formatOption,
  listOption,
  longestMs,
  namespaceOption,
  outputOption,
} from './flags.ts';

const help = `
An image is called by its name or the beginning of its fingerprint; images:debian/13 is one of the remote "images".`;

const load = () => import('../commands/image/images.ts');

const forceHelp = 'also one in use: it goes after its last instance, and no new one can have it meanwhile';

/** `lxc image`, and of `lxc remote` what is about images. */
export function addImageCommands(program: Command): void {
  const image = program
    .command('image')
    .description('what instances are made from')
    .addHelpText('after', help);
  image
    .command('list [words...]')
    .alias('ls')
    .description('list images, also those of a remote: muster image list images: debian arch=amd64')
    .addOption(namespaceOption())
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await load()).listImages, longestMs));
  image
    .command('show <image>')
    .alias('info')
    .description('say everything about an image')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).showImage));
  image
    .command('import <file> [rootfs]')
    .description('bring an image from here or a url: one tarball, or the metadata and the root file system')
    .addOption(new Option('--alias <name>', 'what it is called; else after the file'))
    .option('--vm', 'it is for virtual machines; a plain qcow2 or raw disk will do')
    .addOption(namespaceOption())
    .action(
      doesInCluster(
        async () => (await import('../commands/image/image-import.ts')).importOneImage,
        longestMs,
      ),
    );
  image
    .command('copy <image> [name]')
    .description('fetch an image of a remote, or give one another name')
    .option('--vm', 'the one for virtual machines')
    .option('--auto-update', 'keep it at the newest version that the remote has')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).copyOneImage, longestMs));
  image
    .command('refresh <image>')
    .description('fetch the newest version that its remote has')
    .addOption(namespaceOption())
    .action(
      doesInCluster(async () => (await import('../commands/image/image-refresh.ts')).refreshImage, longestMs),
    );
  image
    .command('build <system> [file]')
    .description("build an image with systemd from Debian's packages: muster image build debian/13")
    .addOption(listOption('--package <name>', 'one more package to install'))
    .option('--vm', 'for virtual machines: a qcow2 disk with kernel, signed boot loader and cloud-init')
    .option('--mirror <url>', 'where the packages come from')
    .action(does(async () => (await import('../commands/image/image-build.ts')).buildImage));
  image
    .command('delete <images...>')
    .alias('rm')
    .description('delete images that no instance is made from')
    .option('-f, --force', forceHelp)
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).deleteImages));
  addExportCommand(image);
  addAliasCommands(image);
  addRemoteCommands(program);
}

function addExportCommand(image: Command): void {
  image
    .command('export <image> [file]')
    .description('write an image into FILE for "muster image import"; separate metadata go into FILE.meta')
    .addOption(namespaceOption())
    .action(
      doesInCluster(async () => (await import('../commands/image/image-export.ts')).exportImage, longestMs),
    );
}

function addAliasCommands(image: Command): void {
  const alias = image.command('alias').description('further names of images');
  alias
    .command('create <name> <image>')
    .addOption(namespaceOption())
    .description('give an image one more name')
    .action(doesInCluster(async () => (await load()).createAlias, longestMs));
  alias
    .command('delete <image>')
    .alias('rm')
    .description('take a name away from an image that has another one')
    .option('-f, --force', forceHelp)
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).deleteAlias));
}

function addRemoteCommands(program: Command): void {
  const loadRemotes = () => import('../commands/image/remotes.ts');
  const remote = program.command('remote').description('servers that images are fetched from');
  remote
    .command('list')
    .alias('ls')
    .description('list them')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await loadRemotes()).listRemotes));
  remote
    .command('add <name> <url>')
    .description('add a simplestreams server or a registry, for everybody')
    .addOption(new Option('--protocol <protocol>', 'oci for a registry').choices(['simplestreams', 'oci']))
    .action(doesInCluster(async () => (await loadRemotes()).addRemote));
  remote
    .command('remove <remote>')
    .alias('rm')
    .description('forget one; what was fetched from it stays')
    .action(doesInCluster(async () => (await loadRemotes()).removeRemote));
}
