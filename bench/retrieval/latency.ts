import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { getLoadablePath } from 'sqlite-vec';
import { disabledReranker } from '../../src/adapters/shared/embeddings.ts';
import { createSqliteKnowledgeIndex } from '../../src/adapters/store/sqlite/knowledge-index.ts';
import { searchIndex } from '../../src/core/knowledge/retrieval/search.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from '../support/measurement.ts';
import { withTempDir } from '../support/process.ts';
import { createSettings, loadChunks, loadQueries } from './corpus.ts';

const chunkCount = 100_000;
const dimensions = 384;
const model = 'synthetic';

/** Returns a random vector of about unit length. */
const createVector = () => new Float32Array(dimensions).map(() => (Math.random() - 0.5) * Math.sqrt(12 / dimensions));

/** Measures a hybrid search of 100,000 chunks, without embedding the query. Target: twice a bare vector query. */
export async function benchmarkSearchLatency(): Promise<Measurement> {
  const load = await sampleSystemLoad();
  const corpus = await loadChunks();
  return withTempDir(async (folder) => {
    const knowledge = createSqliteKnowledgeIndex(join(folder, 'knowledge.db'));
    const bare = new DatabaseSync(join(folder, 'bare.db'), { allowExtension: true });
    try {
      bare.loadExtension(getLoadablePath());
      bare.exec(`CREATE VIRTUAL TABLE vectors USING vec0(vector float[${dimensions}] distance_metric=cosine); BEGIN`);
      const insert = bare.prepare('INSERT INTO vectors (vector) VALUES (?)');
      for (let count = 0; count < chunkCount; count += corpus.length) {
        const copy = corpus.slice(0, chunkCount - count).map((chunk) => ({
          chunk: {
            ...chunk,
            id: `${count}-${chunk.id}`,
            document: { ...chunk.document, id: `${count}-${chunk.document.id}` },
          },
          embedding: { model, vector: createVector() },
        }));
        await knowledge.upsert('bench', copy);
        for (const { embedding } of copy) insert.run(embedding.vector);
      }
      bare.exec('COMMIT');
      const nearest = bare.prepare('SELECT rowid, distance FROM vectors WHERE vector MATCH ? AND k = 10');
      const embedder = { model, embed: async () => [createVector()] };
      const ports = { knowledge, embedder, reranker: disabledReranker, settings: createSettings() };
      const values: number[] = [];
      const baseline: number[] = [];
      for (const { text } of loadQueries().filter((_, index) => index % 9 === 0)) {
        values.push(await measureMs(() => searchIndex(ports, 'bench', { text })));
        baseline.push(await measureMs(() => nearest.all(createVector())));
      }
      return createMeasurement({
        id: 'retrieval-latency',
        description: 'search of 100,000 chunks',
        unit: 'ms',
        values,
        baseline: { description: 'bare sqlite-vec query', values: baseline },
        target: { maxRatio: 2 },
        load,
      });
    } finally {
      bare.close();
      knowledge.close();
    }
  });
}

async function measureMs(action: () => unknown): Promise<number> {
  const start = performance.now();
  await action();
  return performance.now() - start;
}
