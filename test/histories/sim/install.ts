// Imported before any other module of a simulation's process, so that none keeps a real timer or socket function.
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

import { trackMemory } from './release-memory.ts';
import { installNetwork } from './network.ts';
import { installSeededRandomness } from './seeded-randomness.ts';
import { installShortcuts } from './shortcuts.ts';
import { installVirtualTime } from './virtual-time.ts';

installVirtualTime();
installSeededRandomness();
installNetwork();
installShortcuts();
trackMemory();
// The manifests do not change, and a real watch would keep a killed member in memory.
Object.assign(fs, { watch: () => Object.assign(new EventEmitter(), { close: () => undefined }) });
syncBuiltinESMExports();
