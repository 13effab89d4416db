import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { openDataDirectory } from '../../adapters/filesystem/data-directory.ts';
import { readDefaultConfig } from '../../adapters/filesystem/default-config.ts';
import { getCheckedLayout } from '../../adapters/filesystem/layout.ts';
import { createFileUploadStore } from '../../adapters/filesystem/upload-store.ts';
import { disabledEmbedder } from '../../adapters/shared/embeddings.ts';
import { systemClock as clock } from '../../adapters/shared/system-clock.ts';
import { openDatabase } from '../../adapters/store/sqlite/database.ts';
import { createSqliteKnowledgeIndex } from '../../adapters/store/sqlite/knowledge-index.ts';
import { createSqliteStore } from '../../adapters/store/sqlite/store.ts';
import type { Principal } from '../../contracts/auth/principal.ts';
import { MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import type { Store } from '../../core/platform/ports/storage.ts';
import { keys } from '../../core/platform/store/keys.ts';
import { loadItem } from '../../core/platform/store/read.ts';
import { readRetentionTime } from '../../core/platform/store/retention-time.ts';
import { schemas } from '../../core/platform/store/schemas.ts';
import { createSettingsReader } from '../../core/platform/store/settings.ts';
import type { RoutePorts } from '../../core/routes/handler.ts';
import { createInProcessClient } from '../../core/routes/in-process.ts';
import { knowledgeHandlers } from '../../core/routes/knowledge.ts';
import { openParser } from '../parser/open.ts';
import { defaultTenant, ownerUserId } from './bootstrap.ts';
import { createIdGenerator } from './id-generator.ts';
import { createJobQueues } from './job-queues.ts';
import { createSearchModels, type SearchModels } from './knowledge.ts';
import type { KnowledgeClient } from './knowledge-client.ts';
import { findPackageRoot } from './package-root.ts';

interface OfflineOptions {
  data: string;
  /** `write` creates and locks the data directory. Any number of readers can run at once. */
  access: 'read' | 'write';
  print(message: string): void;
}

/** Creates a client that calls the route handlers in this process, as the owner. */
export function createOwnerClient(ports: RoutePorts<'knowledge'>, wait: KnowledgeClient['wait']): KnowledgeClient {
  const owner: Principal = { id: ownerUserId, tenant: defaultTenant, name: ownerUserId, roles: ['owner'] };
  return { ...createInProcessClient([knowledgeHandlers], ports, owner), wait };
}

/**
 * Opens the knowledge base of a data directory without a server. Queued jobs run while the client waits, including any
 * that an earlier process left unfinished.
 *
 * @throws MendgateError `Conflict` if another process has locked the directory.
 */
export async function withOfflineKnowledge<T>(
  { data, access, print }: OfflineOptions,
  use: (client: KnowledgeClient) => Promise<T>,
): Promise<T> {
  const resources: { close(): void }[] = access === 'write' ? [openDataDirectory(data)] : [];
  const own = <R extends { close(): void }>(resource: R): R => {
    resources.unshift(resource);
    return resource;
  };
  const locate = (path: string) => (access === 'write' || existsSync(path) ? path : ':memory:');
  try {
    const layout = getCheckedLayout(data);
    const database = own(openDatabase(locate(layout.database)));
    const store = createSqliteStore(database, { stream: [] });
    const defaults = join(findPackageRoot(), 'layers', 'default-config');
    const jobs = createJobQueues(database, clock);
    const { embedder, reranker } = own(await openModels(store, print));
    const ports = {
      clock,
      store,
      embedder,
      reranker,
      ids: createIdGenerator(),
      settings: createSettingsReader(store, readDefaultConfig(defaults, defaults).config),
      parser: own(openParser()),
      uploads: createFileUploadStore(data),
      knowledge: own(createSqliteKnowledgeIndex(locate(layout.knowledge))),
      knowledgeJobs: jobs.ports.knowledgeJobs,
    };
    if (access === 'write')
      await ports.uploads.removeExpired(await readRetentionTime(store, defaultTenant, clock.now()));
    const wait: KnowledgeClient['wait'] = async (work) => {
      const queue = jobs.queues[work];
      if (queue.nextVisible() === undefined)
        throw new MendgateError('Unavailable', `${work} stopped after repeated failures`, 'Run the command again.');
      if (!queue.hasVisibleMessages(clock.now())) return setTimeout(200);
      await queue.processNext(ports).catch((error: unknown) => {
        // The caller reports a failed embedding run, because it is not retried in this process.
        if (work === 'ingestion') print(`Retrying: ${toMendgateError(error).message}`);
      });
    };
    return await use(createOwnerClient(ports, wait));
  } finally {
    for (const resource of resources) resource.close();
  }
}

/** Uses the environment variables of `mendgate start`. Without them, never replaces the vectors of another model. */
async function openModels(store: Store, print: OfflineOptions['print']): Promise<SearchModels> {
  const {
    MENDGATE_EMBEDDINGS: provider,
    MENDGATE_EMBEDDING_MODEL: embeddingModel,
    MENDGATE_EMBEDDING_URL: embeddingUrl,
    MENDGATE_RERANK_MODEL: rerankModel,
  } = process.env;
  const models = await createSearchModels(
    { embeddings: provider || 'local', embeddingModel, embeddingUrl, rerankModel },
    print,
  );
  const used = (await loadItem(store, schemas.embeddingRun, keys.embeddingRun(defaultTenant)))?.value.model;
  if (provider || embeddingModel || used === undefined || used === models.embedder.model) return models;
  print(`Using keywords only. To use the vectors of ${used}, set MENDGATE_EMBEDDINGS and MENDGATE_EMBEDDING_MODEL.`);
  return { ...models, embedder: disabledEmbedder };
}
