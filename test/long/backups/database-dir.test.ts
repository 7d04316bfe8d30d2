import { describeDatabase } from '../../support/workloads/describe-database.ts';

describeDatabase('dir');
