import { describeDifferential } from '../../support/lxc/describe-differential.ts';

describeDifferential('lxd');
