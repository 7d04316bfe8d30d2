import { describeKilledCeph } from '../../support/ceph/killed-ceph.ts';

describeKilledCeph('cut', /making|taking|rebuilding|restoring|shrinking|growing/);
