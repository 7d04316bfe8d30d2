import { ensureIncusTree } from './lab/debian-tree.ts';

await ensureIncusTree();
