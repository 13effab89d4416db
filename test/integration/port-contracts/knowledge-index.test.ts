import { createSqliteKnowledgeIndex } from '../../../src/adapters/store/sqlite/knowledge-index.ts';
import { knowledgeIndexContract } from '../../support/port-contracts/knowledge-index-contract.ts';

knowledgeIndexContract('SQLite knowledge index', async () => {
  const knowledge = createSqliteKnowledgeIndex(':memory:');
  return { knowledge, close: async () => knowledge.close() };
});
