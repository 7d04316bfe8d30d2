import { flag, snapshotKeys, text } from './key-tables.ts';
import type { ConfigRules } from './translate-config.ts';

export const volumeRules: ConfigRules = {
  owner: 'a volume',
  keys: { size: text('size'), 'security.shared': flag('shared'), ...snapshotKeys },
  free: /^user\./,
  needless: /^(security\.shifted|block\.filesystem|block\.mount_options)=/,
};
