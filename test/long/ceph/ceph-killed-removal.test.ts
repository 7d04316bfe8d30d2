import { describeKilledCeph } from '../../support/ceph/killed-ceph.ts';

describeKilledCeph('cut-remove', /copying|deleting|renaming/);
