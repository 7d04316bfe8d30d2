import { describeCopies } from '../../support/lxc/describe-copies.ts';

describeCopies('lxd');
