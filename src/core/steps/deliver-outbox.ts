import * as z from 'zod';
import type { KnowledgeMessage } from '../../contracts/knowledge/ingestion.ts';
import type { LlmJob } from '../../contracts/llm/reasoning.ts';
import type { OutboxRow } from '../../contracts/store/items.ts';
import { saveSuggestion } from '../drafting/jobs.ts';
import { indexIncident } from '../incidents/past-incidents.ts';
import { reconcileIncident } from '../incidents/reconcile.ts';
import { restartIncident, resumeAfterUpgrade } from '../incidents/restart.ts';
import { resumeIfLost } from '../incidents/resume.ts';
import { fromStep } from '../incidents/transitions.ts';
import { auditToolCall } from '../llm/tool-call-audit.ts';
import { deliverAnnouncement } from '../notifications/announcements.ts';
import { queueForChannels } from '../notifications/channels/routing.ts';
import { notifyApprovers } from '../notifications/dispatch.ts';
import { findLlmRowKind, keys } from '../platform/store/keys.ts';
import { loadItem, requireItem } from '../platform/store/read.ts';
import { anyRequest, deleteItem, type Stored, schemas } from '../platform/store/schemas.ts';
import { advanceQuestion } from '../questions/advance.ts';
import { defineStep, type StepPorts } from './step.ts';

type Ports = StepPorts<'deliver-outbox'>;
type Kind = OutboxRow['kind'];
type Row<K extends Kind> = Stored<Extract<OutboxRow, { kind: K }>>;

/** Does the work of a row, and returns a word for the log. It deletes the row once the work is complete. */
type Handler<K extends Kind> = (ports: Ports, row: Row<K>) => Promise<string>;

const handlers: { [K in Kind]: Handler<K> } = {
  start: startWorkflow,
  callback: wakeWorkflow,
  notify: sendRequest,
  announce: sendAnnouncement,
  reconcile: (ports, row) => reconcileIncident(ports, row.value),
  restart: (ports, row) => restartIncident(ports, row.value).then(() => 'restarted'),
  resume: (ports, row) => resumeAfterUpgrade(ports, row.value).then(() => 'resumed'),
  copy: copyToAuditTrail,
  index: (ports, row) => indexIncident(ports, row.value).then(() => 'indexed'),
  summarize: queueSummary,
  question: continueQuestion,
  draft: (ports, row) => saveSuggestion(ports, row.value).then(() => 'saved'),
  call: (ports, row) => auditToolCall(ports, row).then(() => 'saved'),
};

/** Delivers one outbox row. Safe to retry. `OutboxRow` says when each kind is complete. */
export const deliverOutbox = defineStep({
  id: 'deliver-outbox',
  name: 'Deliver outbox',
  input: z.strictObject({ tenant: z.string(), incident: z.string(), id: z.string() }),
  async run(ports, { tenant, incident, id }) {
    const stored = await loadItem(ports.store, schemas.outbox, keys.outbox(tenant, incident, id));
    if (stored === undefined) return { result: 'gone' };
    // The key is trusted more than the content, which the LLM worker may have written.
    const row = { ...stored, value: { ...stored.value, tenant, incident, id } };
    const { kind } = row.value;
    if (kind !== (findLlmRowKind(id) ?? kind)) return { result: await discard(ports, row) };
    return { result: await (handlers[kind] as Handler<Kind>)(ports, row) };
  },
});

async function discard({ store }: Ports, row: Row<Kind>) {
  await store.write([deleteItem(row)]);
  return 'discarded';
}

async function startWorkflow({ store, workflows, knowledgeJobs }: Ports, row: Row<'start'>) {
  const { tenant, machine, name, input } = row.value;
  const result = await workflows.start(machine, name, input);
  // Ignore a conflict: another worker may have deleted the row.
  await store.write([deleteItem(row)]);
  // The search index can start while evidence is collected. Without this, an investigation may only lack citations.
  const wake: KnowledgeMessage = { kind: 'wake', tenant };
  if (machine === 'investigation') await knowledgeJobs.send(JSON.stringify(wake)).catch(() => undefined);
  return result;
}

/** A rejected task token may have just been replaced. After this many reads, the row is left for the sweep. */
const maxTokenReads = 3;

/** The row remains until the workflow has read the decision. */
async function wakeWorkflow({ store, workflows, encryptor, clock }: Ports, row: Row<'callback'>) {
  const { tenant, incident, approvalRequest: id } = row.value;
  let generation = 0;
  for (let attempt = 0; attempt < maxTokenReads; attempt++) {
    const request = (await loadItem(store, anyRequest, keys.approvalRequest(tenant, incident, id)))?.value;
    if (request === undefined || request.acknowledged) {
      await store.write([deleteItem(row)]);
      return 'acknowledged';
    }
    if (request.generation === generation) {
      const ref = { tenant, incident, remediation: request.remediation };
      const isResumed = await resumeIfLost({ store, workflows }, ref, fromStep('deliver-outbox', clock.now()));
      return isResumed ? 'resumed' : 'waiting';
    }
    generation = request.generation;
    const token = await encryptor.decrypt(request.encryptedToken, `approval:${request.id}`);
    // The workflow ignores the callback payload and reads the decision from the store.
    if ((await workflows.succeed(token, {})) === 'accepted') return 'accepted';
  }
  return 'waiting';
}

async function sendRequest(ports: Ports, row: Row<'notify'>) {
  await queueForChannels(ports, row.value);
  return notifyApprovers(ports, row);
}

async function sendAnnouncement(ports: Ports, row: Row<'announce'>) {
  await queueForChannels(ports, row.value);
  return deliverAnnouncement(ports, row);
}

async function copyToAuditTrail({ store, audit }: Ports, row: Row<'copy'>) {
  const { tenant, incident, seq } = row.value;
  const entry = await requireItem(store, schemas.log, keys.log(tenant, incident, seq), `entry ${seq} of ${incident}`);
  await audit.append(entry.value);
  await store.write([deleteItem(row)]);
  return 'copied';
}

async function queueSummary({ store, llmJobs }: Ports, row: Row<'summarize'>) {
  const { tenant, incident } = row.value;
  await llmJobs.send(JSON.stringify({ kind: 'summary', tenant, incident } satisfies LlmJob));
  await store.write([deleteItem(row)]);
  return 'queued';
}

async function continueQuestion(ports: Ports, row: Row<'question'>) {
  const { tenant, incident, question } = row.value;
  await advanceQuestion(ports, { tenant, incident, question });
  await ports.store.write([deleteItem(row)]);
  return 'queued';
}
