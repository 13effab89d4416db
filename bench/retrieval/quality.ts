import { mean } from 'simple-statistics';
import { disabledReranker } from '../../src/adapters/shared/embeddings.ts';
import { createSqliteKnowledgeIndex } from '../../src/adapters/store/sqlite/knowledge-index.ts';
import { searchIndex } from '../../src/core/knowledge/retrieval/search.ts';
import { createSearchModels } from '../../src/runtime/local/knowledge.ts';
import { getPassageText } from '../../src/shared/knowledge/text.ts';
import { createMeasurement, type Measurement, sampleSystemLoad } from '../support/measurement.ts';
import { pollUntil } from '../support/process.ts';
import { createSettings, loadChunks, loadQueries } from './corpus.ts';

const tenant = 'bench';
const metrics = { recall: 'recall@1', mrr: 'MRR', rejected: 'unrelated queries rejected' };
/** About one standard error for this number of queries. */
const noise = 0.05;

/** Measures each retriever with real models. Target: hybrid search is as good as the better one, within noise. */
export async function benchmarkRetrievalQuality(): Promise<Measurement[]> {
  const load = await sampleSystemLoad();
  const { embedder, reranker, close } = await createSearchModels(
    { embeddings: 'local', rerankModel: 'cross-encoder/ms-marco-MiniLM-L6-v2' },
    console.error,
  );
  const knowledge = createSqliteKnowledgeIndex(':memory:');
  try {
    await pollUntil('the reranker', () => reranker.score('a', ['b'], { timeoutSeconds: 60 }).catch(() => undefined), {
      timeoutMs: 120_000,
      intervalMs: 500,
    });
    for (const chunk of await loadChunks()) {
      const vectors = await embedder.embed([getPassageText(chunk)], { purpose: 'passage', timeoutSeconds: 300 });
      await knowledge.upsert(
        tenant,
        vectors.map((vector) => ({ chunk, embedding: { model: String(embedder.model), vector } })),
      );
    }
    const ports = { knowledge, embedder, reranker: disabledReranker, settings: createSettings() };
    const results = {
      vectors: await evaluate({ ...ports, settings: createSettings({ weights: { keyword: 0, vector: 1 } }) }),
      BM25: await evaluate({ ...ports, settings: createSettings({ weights: { keyword: 1, vector: 0 } }) }),
      hybrid: await evaluate(ports),
      reranked: await evaluate({ ...ports, reranker }),
    };
    return (['recall', 'mrr', 'rejected'] as const).flatMap((metric) =>
      Object.entries(results).map(([name, result]) =>
        createMeasurement({
          id: `retrieval-${metric}-${name.toLowerCase()}`,
          description: `${metrics[metric]}, ${name}`,
          unit: '%',
          values: [result[metric]],
          load,
          ...(name === 'hybrid' &&
            metric !== 'rejected' && {
              baseline: {
                description: 'better retriever',
                values: [Math.max(results.BM25[metric], results.vectors[metric])],
              },
              target: { minRatio: 1 - noise },
            }),
        }),
      ),
    );
  } finally {
    close();
    knowledge.close();
  }
}

/** Runs every query and returns the metrics in percent. */
async function evaluate(ports: Parameters<typeof searchIndex>[0]): Promise<Record<keyof typeof metrics, number>> {
  const ranks: number[] = [];
  const rejections: number[] = [];
  for (const { text, answers } of loadQueries()) {
    const { items, warnings } = await searchIndex(ports, tenant, { text });
    if (warnings.length > 0) throw new Error(warnings.join(' '));
    if (answers.length === 0) rejections.push(items.length === 0 ? 100 : 0);
    else ranks.push(1 + items.findIndex(({ document }) => answers.some((answer) => document.path.includes(answer))));
  }
  return {
    recall: mean(ranks.map((rank) => (rank === 1 ? 100 : 0))),
    mrr: mean(ranks.map((rank) => (rank === 0 ? 0 : 100 / rank))),
    rejected: mean(rejections),
  };
}
