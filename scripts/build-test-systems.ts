// Installs the Debian systems that `npm run test:full` boots or enters into build/debian/, and builds the previous release, unless
// they are there. A step of `scripts/setup full`.
import { ensureHostLayers } from '../test/support/bare-hosts/host-layers.ts';
import { findPreviousRelease } from '../test/support/bare-hosts/previous-release.ts';
import { provideDatabaseImage } from '../test/support/images/debian-image.ts';
import { ensureIncusTree } from './lab/debian-tree.ts';
import { ensureCompiler } from './package/build-programs.ts';

await Promise.all([ensureIncusTree(), ensureHostLayers('trixie', 'for muster-cloud'), findPreviousRelease()]);
await Promise.all([ensureCompiler({ suite: 'trixie', architecture: 'amd64' }), provideDatabaseImage()]);
