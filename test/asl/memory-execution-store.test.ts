import { createMemoryExecutionStore } from '../../src/asl/index.ts';
import { executionStoreContract } from './execution-store-contract.ts';

executionStoreContract('memory', () => ({ store: createMemoryExecutionStore() }));
