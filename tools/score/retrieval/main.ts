// Scores search on a corpus of your own: npm run score -- retrieval DIRECTORY...
// A directory has `documents/` and `queries.json`, a list of `{ group, text, answers }`. `answers` are the file names of
// the right documents, and a query without any must return nothing. Vectors are cached beside them.
// MENDGATE_EMBEDDINGS and MENDGATE_EMBEDDING_MODEL select another model.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { Command } from 'commander';
import * as z from 'zod';
import { chunkFiles, createSettings } from '../../../bench/retrieval/corpus.ts';
import { disabledEmbedder, disabledReranker } from '../../../src/adapters/shared/embeddings.ts';
import { createSqliteKnowledgeIndex } from '../../../src/adapters/store/sqlite/knowledge-index.ts';
import { searchIndex } from '../../../src/core/knowledge/retrieval/search.ts';
import type { Embedder } from '../../../src/core/platform/ports/knowledge.ts';
import { createSearchModels } from '../../../src/runtime/local/knowledge.ts';
import { getPassageText, splitCamelCase } from '../../../src/shared/knowledge/text.ts';

const Queries = z.array(z.object({ group: z.string(), text: z.string(), answers: z.array(z.string()) }));
const tenant = 'bench';
const timeoutSeconds = 300;

function cacheVectors(embedder: Embedder, path: string): Embedder {
  const db = new DatabaseSync(path);
  db.exec('PRAGMA synchronous = OFF; CREATE TABLE IF NOT EXISTS vectors (text TEXT PRIMARY KEY, vector BLOB)');
  const embed = async (text: string, purpose: 'query' | 'passage') => {
    const cached = db.prepare('SELECT vector FROM vectors WHERE text = ?').get(text)?.vector;
    if (cached instanceof Uint8Array) return [new Float32Array(cached.buffer)];
    const vectors = await embedder.embed([text], { purpose, timeoutSeconds });
    for (const vector of vectors) db.prepare('INSERT INTO vectors VALUES (?, ?)').run(text, vector);
    return vectors;
  };
  return {
    ...embedder,
    embed: async (texts, { purpose }) => (await Promise.all(texts.map((text) => embed(text, purpose)))).flat(),
  };
}

/** Prints the share of each group's queries that each method answers correctly. */
async function scoreCorpus(directory: string, model: Embedder): Promise<void> {
  const embedder = cacheVectors(model, join(directory, `${model.model?.replace(/\W/g, '-')}.db`));
  const embed = async (text: string, purpose: 'query' | 'passage') => {
    const [vector = new Float32Array()] = await embedder.embed([text], { purpose, timeoutSeconds });
    return { model: String(embedder.model), vector };
  };
  const read = (...path: string[]) => readFileSync(join(directory, ...path), 'utf8');
  const files = readdirSync(join(directory, 'documents')).map((path) => ({ path, text: read('documents', path) }));
  const knowledge = createSqliteKnowledgeIndex(':memory:');
  for (const chunk of await chunkFiles(files))
    await knowledge.upsert(tenant, [{ chunk, embedding: await embed(getPassageText(chunk), 'passage') }]);

  const ports = { knowledge, embedder, reranker: disabledReranker, settings: createSettings() };
  const unfiltered = createSettings({ relevance: { minSimilarity: 0, minTermOverlap: 0 } });
  const table: Record<string, Record<string, number>> = {};
  const groups = Map.groupBy(Queries.parse(JSON.parse(read('queries.json'))), ({ group }) => group);
  for (const [group, queries] of groups) {
    const counts = new Map<string, number>();
    for (const { text, answers } of queries) {
      const search = async (changes = {}) => (await searchIndex({ ...ports, ...changes }, tenant, { text })).items[0];
      const embedding = await embed(splitCamelCase(text), 'query');
      const { keyword, vector } = await knowledge.search(tenant, { text, embedding, limit: 1, timeoutSeconds });
      const best = {
        BM25: keyword[0]?.chunk,
        vectors: vector[0]?.chunk,
        search: await search(),
        'no threshold': await search({ settings: unfiltered }),
        'no model': await search({ embedder: disabledEmbedder }),
      };
      const count = (name: string, isTrue: boolean) => counts.set(name, (counts.get(name) ?? 0) + Number(isTrue));
      for (const [name, chunk] of Object.entries(best))
        count(name, chunk === undefined ? answers.length === 0 : answers.includes(chunk.document.path));
      count('empty', best.search === undefined);
      count('empty, no model', best['no model'] === undefined);
    }
    const shares = [...counts].map(([name, count]) => [name, Number((count / queries.length).toFixed(2))]);
    table[group] = { queries: queries.length, ...Object.fromEntries(shares) };
  }
  console.log(`${directory}: ${files.length} documents`);
  console.table(table);
  knowledge.close();
}

const directories = new Command('npm run score -- retrieval')
  .argument('<directories...>', 'directories that each have documents/ and queries.json')
  .parse().args;
const { embedder, close } = await createSearchModels(
  { embeddings: process.env.MENDGATE_EMBEDDINGS ?? 'local', embeddingModel: process.env.MENDGATE_EMBEDDING_MODEL },
  console.error,
);
try {
  for (const directory of directories) await scoreCorpus(directory, embedder);
} finally {
  close();
}
