import { executionStoreContract } from '../../support/port-contracts/execution-store-contract.ts';
import { createMemoryExecutionStore } from './memory-execution-store.ts';

executionStoreContract('memory', () => ({ store: createMemoryExecutionStore() }));
