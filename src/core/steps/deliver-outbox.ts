import * as z from 'zod';
import type { KnowledgeMessage } from '../../contracts/knowledge/ingestion.ts';
import type { LlmJob } from '../../contracts/llm/reasoning.ts';
import { saveSuggestion } from '../drafting/jobs.ts';
import { indexIncident } from '../incidents/past-incidents.ts';
import { advanceQuestion } from '../incidents/questions/ask.ts';
import { reconcileIncident } from '../incidents/reconcile.ts';
import { restartIncident } from '../incidents/restart.ts';
import { auditToolCall } from '../llm/tool-call-audit.ts';
import { deliverAnnouncement } from '../notifications/announcements.ts';
import { queueForChannels } from '../notifications/channels/routing.ts';
import { notifyApprovers } from '../notifications/dispatch.ts';
import { answerOutboxPrefix, callOutboxPrefix, draftOutboxId, keys } from '../platform/store/keys.ts';
import { loadItem, requireItem } from '../platform/store/read.ts';
import { deleteItem, schemas } from '../platform/store/schemas.ts';
import { defineStep } from './step.ts';

/** A rejected task token may have just been replaced. After this many reads, the row is left for the sweep. */
const maxTokenReads = 3;

/**
 * Delivers one outbox row. Safe to retry.
 *
 * The row is deleted once its work is done (see `OutboxRow`). A callback row
 * remains until the Read decision step has processed the decision.
 */
export const deliverOutbox = defineStep({
  id: 'deliver-outbox',
  name: 'Deliver outbox',
  input: z.strictObject({ tenant: z.string(), incident: z.string(), id: z.string() }),
  async run(ports, { tenant, incident, id }) {
    const { store, workflows, encryptor, audit } = ports;
    // The LLM worker writes these rows, so their content must not select what happens.
    if (id === draftOutboxId) {
      await saveSuggestion(ports, { tenant, incident });
      return { result: 'saved' as const };
    }
    if (id.startsWith(callOutboxPrefix)) {
      await auditToolCall(ports, { tenant, incident, id });
      return { result: 'saved' as const };
    }
    const row = await loadItem(store, schemas.outbox, keys.outbox(tenant, incident, id));
    if (row === undefined || row.value.kind === 'draft' || row.value.kind === 'call')
      return { result: 'gone' as const };
    if (row.value.kind === 'question' || id.startsWith(answerOutboxPrefix)) {
      // The LLM worker also writes the row of an answer, so no other kind of work may follow from it.
      if (row.value.kind === 'question')
        await advanceQuestion(ports, { tenant, incident, question: row.value.question });
      await store.write([deleteItem(row)]);
      return { result: 'queued' as const };
    }
    if (row.value.kind === 'start') {
      const { machine, name, input } = row.value;
      const result = await workflows.start(machine, name, input);
      // Ignore a conflict: another worker may have deleted the row.
      await store.write([deleteItem(row)]);
      // The search index can start during the group wait. Without this, an investigation may only lack citations.
      const wake: KnowledgeMessage = { kind: 'wake', tenant };
      if (machine === 'investigation') await ports.knowledgeJobs.send(JSON.stringify(wake)).catch(() => undefined);
      return { result };
    }
    if (row.value.kind === 'copy') {
      const { seq } = row.value;
      const logEntry = await requireItem(
        store,
        schemas.log,
        keys.log(tenant, incident, seq),
        `entry ${seq} of ${incident}`,
      );
      await audit.append(logEntry.value);
      await store.write([deleteItem(row)]);
      return { result: 'copied' as const };
    }
    if (row.value.kind === 'index') {
      await indexIncident(ports, row.value);
      return { result: 'indexed' as const };
    }
    if (row.value.kind === 'restart') {
      await restartIncident(ports, row.value);
      return { result: 'restarted' as const };
    }
    if (row.value.kind === 'summarize') {
      await ports.llmJobs.send(JSON.stringify({ kind: 'summary', tenant, incident } satisfies LlmJob));
      await store.write([deleteItem(row)]);
      return { result: 'queued' as const };
    }
    await queueForChannels(ports, row.value);
    if (row.value.kind === 'notify') return { result: await notifyApprovers(ports, { ...row, value: row.value }) };
    if (row.value.kind === 'announce')
      return { result: await deliverAnnouncement(ports, { ...row, value: row.value }) };
    if (row.value.kind === 'reconcile') return { result: await reconcileIncident(ports, row.value) };
    let generation = 0;
    for (let attempt = 0; attempt < maxTokenReads; attempt++) {
      const approvalRequest = await loadItem(
        store,
        schemas.approvalRequest,
        keys.approvalRequest(tenant, incident, row.value.approvalRequest),
      );
      if (approvalRequest === undefined || approvalRequest.value.acknowledged) {
        await store.write([deleteItem(row)]);
        return { result: 'acknowledged' as const };
      }
      if (approvalRequest.value.generation === generation) break;
      generation = approvalRequest.value.generation;
      const token = await encryptor.decrypt(
        approvalRequest.value.encryptedToken,
        `approval:${approvalRequest.value.id}`,
      );
      // The workflow ignores the callback payload and reads the decision from the store.
      if ((await workflows.succeed(token, {})) === 'accepted') return { result: 'accepted' as const };
    }
    return { result: 'waiting' as const };
  },
});
