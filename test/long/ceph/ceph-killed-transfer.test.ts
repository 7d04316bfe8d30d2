import { describeKilledCeph } from '../../support/ceph/killed-ceph.ts';

describeKilledCeph('cut-send', /sending/);
