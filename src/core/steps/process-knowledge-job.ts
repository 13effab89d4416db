import { KnowledgeMessage } from '../../contracts/knowledge/ingestion.ts';
import { hasDocuments, loadDocument, removeDocument } from '../knowledge/documents.ts';
import { removeFileFromNextPage } from '../knowledge/files.ts';
import { rebuildNextPage } from '../knowledge/index-copy.ts';
import { advanceJob } from '../knowledge/ingestion/advance-job.ts';
import { embedNextBatch } from '../knowledge/ingestion/embedding.ts';
import { defineStep, type StepPorts } from './step.ts';

/** Handles one message of the `knowledgeJobs` queue. No other step or route writes to the search index. */
export const processKnowledgeJob = defineStep({
  id: 'process-knowledge-job',
  name: 'Process knowledge job',
  input: KnowledgeMessage,
  async run(ports, message) {
    if (message.kind === 'ingest') await advanceJob(ports, message.tenant, message.job);
    else if (message.kind === 'embed') await embedNextBatch(ports, message);
    else if (message.kind === 'rebuild') await rebuildNextPage(ports, message);
    else if (message.kind === 'remove-file') await removeFileFromNextPage(ports, message);
    else if (message.kind === 'wake') await wakeIndex(ports, message.tenant);
    else {
      const stored = await loadDocument(ports.store, message.tenant, message.document);
      if (stored?.value.removing) await removeDocument(ports, message.tenant, stored);
    }
    return null;
  },
});

/** An idle Serverless collection takes up to 30 seconds to start, and any request starts it. A retry would be too late. */
async function wakeIndex({ store, knowledge }: StepPorts<'process-knowledge-job'>, tenant: string): Promise<void> {
  if (await hasDocuments(store, tenant))
    await knowledge.countTerms(tenant, { terms: [], timeoutSeconds: 30 }).catch(() => undefined);
}
