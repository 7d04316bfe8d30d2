import { createInMemoryStore } from '../../../support/consensus/in-memory-store.ts';
import { describeStoreContract } from '../../../support/contracts/store-contract.ts';

describe('consensus/store/in-memory-store', () => {
  const store = createInMemoryStore();
  describeStoreContract(() => ({ store, prefix: '/contract/' }));
});
